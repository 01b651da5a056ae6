# Settings that would stop the consumers of logical slots are reported.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 2, options => 'wal_level = logical');
my @data = ('--data', $cluster->data('n1'));

# False if this PostgreSQL has no such setting.
sub change
{
	my ($node, $name, $value) = @_;

	return 0 if !$cluster->sql($node, "SELECT count(*) FROM pg_settings WHERE name = '$name'");
	$cluster->sql($node, $_) for "ALTER SYSTEM SET $name = $value", 'SELECT pg_reload_conf()';
	return $cluster->until_true(sub { $cluster->sql($node, "SHOW $name") eq $value }, "$name is set");
}

SKIP:
{
	$cluster->sql('n1', q{SELECT pg_create_physical_replication_slot('repmgr_slot_2')});
	skip 'needs PostgreSQL 17', 1 if !change('n1', 'synchronized_standby_slots', 'pg_haops_n2, repmgr_slot_2');
	$cluster->sql('n1', q{SELECT pg_drop_replication_slot('repmgr_slot_2')});
	like(($cluster->run(qw(pg_haops doctor), @data))[1],
		qr/synchronized_standby_slots\s+that\s+do\s+not\s+exist:\s+repmgr_slot_2$/m, 'doctor names a dropped slot');
}

SKIP:
{
	skip 'needs a newer minor release', 2 if !change('n2', 'output_plugin_libraries', 'test_decoding');
	$cluster->sql('n1', q{SELECT pg_create_logical_replication_slot('consumer', 'pgoutput')});
	like(($cluster->run(qw(pg_haops switchover --to n2), @data))[2],
		qr/output_plugin_libraries lacks pgoutput/, 'no switchover to a member that would refuse the plugin');
	change('n2', 'output_plugin_libraries', 'test_decoding, pgoutput');
	$cluster->run_ok(qw(pg_haops switchover --to n2), @data);
	is($cluster->until_writable, 'n2', 'but to one that allows it');
}
done_testing();
