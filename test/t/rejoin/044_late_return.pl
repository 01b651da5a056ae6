# E27, S49: members return to a leader that was cloned meanwhile, had no room for their next WAL, and lacks the history
# files between. The old leader replays nothing of what it has discarded: it is rewound with the help of an archive,
# or says that it needs a clone, stays whole, and can lead when nobody else does.
use strict;
use warnings;
use Test::More;
use HaOps;

for my $archive (0, 1)
{
	my $cluster = HaOps->new(lossy => 1, nodes => 3, witnesses => 2,
		options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\nautovacuum = off\n"
		  . "pg_haops.auto_clone = $archive");
	my $old = $cluster->until_writable;
	my $kept = $cluster->dir . '/archive';

	$cluster->sql($old, 'CREATE TABLE t AS SELECT generate_series(1, 10)');
	$cluster->until_true(sub { $cluster->sql_or_error($_, 'SELECT count(*) FROM t') }, 'it has the rows')
	  for $cluster->others($old);
	kill 'STOP', split ' ', $cluster->sql($old, "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");
	$cluster->sql($old, $_) for 'DELETE FROM t', 'CHECKPOINT';
	$cluster->power_off($old);
	my $between = $cluster->until_writable(undef, $cluster->others($old));
	my ($leader) = grep { $_ ne $between } $cluster->others($old);

	$cluster->stop($leader);
	$cluster->run_ok('pg_haops', 'rejoin', '--clone', '--data', $cluster->data($leader));
	mkdir $kept;
	$cluster->run_ok('cp', glob($cluster->data($between) . '/pg_wal/0*'), $kept);    # temporary files come and go
	my ($begin) = `cat @{[ $cluster->data($leader) ]}/backup_label` =~ /\(file (\w{24})\)/;
	unlink grep { /(\w{24})$/ && substr($1, 8) lt substr($begin, 8) } glob $cluster->data($leader) . '/pg_wal/*';
	$cluster->start($leader);
	$cluster->until_streaming($leader, $between);
	$cluster->stop($between);
	$cluster->until_writable(undef, $leader);
	$cluster->until_true(sub { -s $cluster->data($leader) . '/pg_wal/00000002.history' }, 'it has all history files');

	$cluster->run_ok('sed', '-i', "1i restore_command = 'cp $kept/%f %p'", $cluster->data($old) . '/postgresql.conf')
	  if $archive;
	$cluster->begin_start($old);
	if ($archive)
	{
		$cluster->until_streaming($old, $leader);
		is($cluster->sql($old, 'SELECT count(*) FROM t'), '10', 'with an archive it follows, with the right rows');
		like($cluster->log_of($old), qr/fetched \w{24} from the archive/, 'by a rewind, with WAL from the archive');
		next;
	}
	$cluster->until_true(sub { ($cluster->run('pg_haops', 'status', '--data', $cluster->data($leader)))[1] =~
		/no longer has the WAL.*rejoin --clone/s && defined $cluster->sql_or_error($old, 'SELECT') }, 'it says so');
	pass('without auto_clone status names the clone');
	$cluster->power_off($leader);
	$cluster->pass_time(6);
	like(($cluster->run('pg_haops', 'failover', '--force', '--data', $cluster->data($old)))[2], qr/restart its server/,
		'with its old data it does not lead unasked');
	$cluster->stop($old);
	$cluster->start($old);
	is($cluster->until_writable(undef, $old), $old, 'but after a restart');
}

done_testing();
