# What a template or an auditor has configured hinders no rewind: too few background workers, and, from PostgreSQL 17
# on, a login trigger that turns unknown roles away.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(lossy => 1, nodes => 2, witnesses => 1);

# The clone is the way out of damage to a data directory, so it must not depend on the files that it replaces.
subtest 'a clone over damage' => sub {
	my $leader = $cluster->until_writable;
	my ($standby) = $cluster->others($leader);
	my $data = $cluster->data($standby);

	for my $damage ('rm global/pg_control', 'rm -r global base pg_wal',
		'cd pg_haops/pgsql_tmp && : > rewinding && mkdir -p work/base/1 work/global/x work/pg_wal/x')
	{
		$cluster->stop($standby);
		$cluster->run_ok('sh', '-c', "cd '$data' && $damage");
		my ($status, undef, $why) = $cluster->run('pg_haops', 'rejoin', '--clone', '--data', $data);
		is($status, 0, "a clone after: $damage") or die $why;
		$cluster->start($standby);
		$cluster->until_streaming($standby, $leader);
	}
};

my $old = $cluster->until_writable;

$cluster->sql($_, 'ALTER SYSTEM SET max_worker_processes = 2') for $cluster->names;
$cluster->sql($old, <<'END') if $cluster->sql($old, 'SHOW server_version_num') >= 170000;
CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN ASSERT session_user = 'postgres'; END $$;
CREATE EVENT TRIGGER audit ON login EXECUTE FUNCTION audit()
END
$cluster->stop($_) for $cluster->others($old), $old;
$cluster->start($_) for $old, $cluster->others($old);
$old = $cluster->until_writable;
my ($new) = $cluster->others($old);
unlike($cluster->log_of($_), qr/too many background workers/, "$_ has room for all workers") for $old, $new;

$cluster->until_streaming($new, $old);
kill 'STOP', $cluster->sql($old, 'SELECT pid FROM pg_stat_replication');
$cluster->sql($old, 'CREATE TABLE discarded ()');
$cluster->power_off($old);
$cluster->until_writable(undef, $new);
$cluster->begin_start($old);
$cluster->until_streaming($old, $new);
like($cluster->log_of($old), qr/rewinding to/, 'the old leader is rewound');

undef $cluster;
done_testing();
