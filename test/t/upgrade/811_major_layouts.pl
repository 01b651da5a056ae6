# A major upgrade keeps what a data directory may have besides the defaults, and names what it cannot keep.
# Needs the servers of PostgreSQL 16 17 18
use strict;
use warnings;
use HaMajor;
use Test::More;

$HaOps::DEADLINE *= 3;
local @HaOps::CACHED = ();
local $ENV{PGUSER} = 'the boss';

package Unusual
{
	use parent -norequire, 'HaMajor';

	# This data directory does not come from pg_haops create --initdb.
	sub run
	{
		my ($self, @command) = @_;

		$self->run_ok(HaMajor::programs($HaMajor::OLD) . '/initdb', '-D', $self->data('n1'), '-U', $ENV{PGUSER},
			qw(--no-sync --auth=trust --wal-segsize=4 --allow-group-access --encoding=UTF8 --locale=C.utf8),
			'--waldir', $self->dir . '/wal',
			$HaMajor::OLD == 16 ? '--lc-collate=C' : qw(--data-checksums --locale-provider=icu --icu-locale=de-DE))
		  if grep { $_ eq '--initdb' } @command;
		return $self->SUPER::run(grep { $_ ne '--initdb' } @command);
	}
}

sub in_shop
{
	my ($cluster, $sql) = @_;

	return $cluster->run_ok(qw(psql -XAtq -d 商店 -h), $cluster->dir, '-p', $cluster->node('n1')->{port}, '-c', $sql) =~
	  s/\n\z//r;
}

sub touch { my ($path) = @_; open(my $file, '>', $path) or die "$path: $!"; return close $file }

my $FACTS = q{SELECT current_setting('data_checksums'), current_setting('wal_segment_size'),
	current_setting('data_directory_mode'), (SELECT rolname FROM pg_roles WHERE oid = 10), encoding, datcollate,
	datlocprovider, coalesce(to_jsonb(d) ->> 'datlocale', to_jsonb(d) ->> 'daticulocale')
	FROM pg_database d WHERE datname = 'template0'};

subtest 'from 16' => sub
{
	my $cluster = Unusual->new(nodes => 1, options => "wal_level = logical\narchive_mode = on\narchive_command = ''");
	my ($dir, $data) = ($cluster->dir, $cluster->data('n1'));

	mkdir "$dir/space";
	touch($_) for "$data/notes.txt", "$dir/wal/notes.txt";
	$cluster->sql('n1', $_)
	  for "CREATE TABLESPACE space LOCATION '$dir/space'", 'CREATE DATABASE "商店"', 'CREATE EXTENSION pg_haops',
	  q{SELECT pg_create_physical_replication_slot('outside', true)};
	in_shop($cluster, $_)
	  for 'CREATE TABLE t TABLESPACE space AS SELECT generate_series(1, 1000) n; CREATE UNLOGGED TABLE u AS TABLE t',
	  q{CREATE PUBLICATION p FOR TABLE t; CREATE EXTENSION pg_buffercache},
	  q{CREATE SUBSCRIPTION 订阅 CONNECTION 'host=/nowhere' PUBLICATION p WITH (connect = false, slot_name = s)},
	  q{SELECT pg_create_logical_replication_slot('feed', 'pgoutput')};
	my $unarchived = $cluster->sql('n1', 'SELECT pg_walfile_name(pg_switch_wal())');
	my $facts = $cluster->sql('n1', $FACTS);
	my $end = $cluster->sql('n1', 'SELECT pg_current_wal_lsn()');

	my $said = $cluster->upgrade('n1', 18, '--finish');
	like($said, qr/^0 /, 'the upgrade succeeds');
	note $said;
	like($said, $_, "it says $_")
	  for qr/physical slots cannot be kept: "outside"$/m, qr/logical slots cannot be kept: "feed"/,
	  qr/subscriptions will be disabled.*"订阅"/, qr/"商店".*UPDATE for: pg_buffercache/, qr/had not archived/;
	is($cluster->running_major('n1'), 18, 'the new version runs');
	is($cluster->sql('n1', $FACTS), $facts, "it has the old one's properties: $facts");
	is($cluster->sql('n1', "SELECT pg_current_wal_lsn() > '$end'"), 't', 'its WAL begins after the old end');
	is(in_shop($cluster, 'SELECT count(*) FROM t'), 1000, 'the tablespace has its rows');
	is(in_shop($cluster, 'SELECT count(*) FROM u'), 1000, 'so has the unlogged table');
	is(in_shop($cluster, 'SELECT tablename FROM pg_publication_tables'), 't', 'the publication is kept');
	is(in_shop($cluster, q{SELECT count(*) FROM pg_stats WHERE tablename = 't'}), 1, 'there are statistics');
	is(readlink("$data/pg_wal"), "$dir/wal", 'pg_wal is the same link');
	ok(-e "$data/notes.txt" && -e "$dir/wal/notes.txt", "the user's files are kept");
	ok(-s $cluster->state_file('n1', "unarchived_wal/$unarchived"), 'so is WAL that was not archived');
	is(join(' ', glob("$dir/space/PG_16* $dir/wal/haops_*")), '', 'the old files are gone');
	$cluster->stop('n1');
	$cluster->start('n1');
	is($cluster->until_writable, 'n1', 'it leads again after a restart');
	$cluster->end;
};

subtest 'from 17, with logical slots' => sub
{
	local $HaMajor::OLD = 17;
	my $cluster = Unusual->new(nodes => 1, options => 'wal_level = logical');
	my $changes = q{SELECT count(*) FROM pg_logical_slot_get_changes('current', NULL, NULL) WHERE data ~ 'INSERT'};
	my $slots = q{SELECT string_agg(slot_name || ':' || two_phase, ' ' ORDER BY slot_name) FROM pg_replication_slots
		WHERE slot_type = 'logical'};

	$cluster->sql('n1', $_) for 'CREATE DATABASE "商店"', 'CREATE EXTENSION pg_haops';
	in_shop($cluster, $_)
	  for 'CREATE TABLE t (n int); CREATE VIEW v AS SELECT op_bytes FROM pg_stat_io',
	  q{SELECT pg_create_logical_replication_slot('current', 'test_decoding', false, true)},
	  q{SELECT pg_create_logical_replication_slot('lagging', 'test_decoding')}, 'INSERT INTO t VALUES (1)';

	like($cluster->upgrade('n1', 18, '--finish'), qr/^1 .*op_bytes/s, 'pg_restore fails');
	$cluster->until_writable;
	is(in_shop($cluster, $slots), 'current:true lagging:false', 'the old version has both slots again');
	my $facts = $cluster->sql('n1', $FACTS);
	in_shop($cluster, 'DROP VIEW v');
	is(in_shop($cluster, $changes), 1, 'one consumer catches up');

	like($cluster->upgrade('n1', 18, '--finish'), qr/^0 .*slot "lagging" is not kept/s, 'the other slot is named');
	is($cluster->sql('n1', $FACTS), $facts, "the new version has the old one's properties: $facts");
	is(in_shop($cluster, $slots), 'current:true', 'the first one is kept');
	in_shop($cluster, 'INSERT INTO t VALUES (2), (3)');
	is(in_shop($cluster, $changes), 2, 'and sends exactly the new changes');
};

done_testing();
