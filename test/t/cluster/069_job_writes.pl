# A job in a worker of another extension writes while the leader hands over: no rewind follows.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, witnesses => 1);
my $old = $cluster->until_writable;

plan skip_all => 'no pg_cron'
  if !$cluster->sql($old, "SELECT count(*) FROM pg_available_extensions WHERE name = 'pg_cron'");
sub restart
{
	$cluster->stop($_) for $cluster->others($old), $old;
	$cluster->begin_start($old);
	$cluster->start($_) for $cluster->others($old);
	return $old = $cluster->until_writable;
}
for my $name ($cluster->names)
{
	open(my $conf, '>>', $cluster->data($name) . '/postgresql.conf') or die $!;
	print $conf "shared_preload_libraries = 'pg_haops, pg_cron'\ncron.use_background_workers = on\n";
	close $conf;
}
$cluster->sql(restart(), q{CREATE EXTENSION pg_cron; CREATE TABLE t (i int, pad text);
	SELECT cron.schedule('@reboot', $$INSERT INTO t SELECT i, repeat('x', 1000) || pg_sleep(0.001)
		FROM generate_series(1, 100000) i$$)});
my ($new) = $cluster->others(restart());
$cluster->until_true(sub { $cluster->sql($old, "SELECT pg_relation_size('t')") }, 'the job writes');
my $from = length $cluster->log_of($old);
$cluster->run_ok('pg_haops', 'switchover', '--data', $cluster->data($old));
$cluster->until_streaming($old, $new);
like(substr($cluster->log_of($old), $from), qr/canceling statement/, 'the job is cancelled');
ok(!$cluster->rewound_for_writes($old, $from), 'and the old leader is not rewound');

undef $cluster;
done_testing();
