# No rule takes the others' turn, place or life: not one whose time is over when nobody looks any more, not a dozen slow
# ones, not one with ever new alerts, nor a time that fits into no number.
use strict;
use warnings;
use HaOps;
use Test::More;

my $cluster = HaOps->new(nodes => 1, options => "shared_buffers = 64MB");
my $leader = $cluster->leader;

sub sql { return $cluster->sql($leader, $_[0]) }

sub rings
{
	my ($what) = @_;

	sql('INSERT INTO bell VALUES (true)');
	ok(eval { $cluster->until_true(sub { sql("SELECT count(*) FROM haops.alerts WHERE rule = 'of_others'") eq '1' },
			$what, 40) }, "the other rule goes on beside $what") or diag $@;
	sql('DELETE FROM bell');
	$cluster->until_true(sub { sql("SELECT count(*) FROM haops.alerts WHERE rule = 'of_others'") eq '0' }, 'it ends');
	return;
}

sql('CREATE EXTENSION pg_haops; UPDATE haops.alert_rule SET enabled = false; CREATE TABLE bell (rings bool);
	CREATE TABLE big (n text, x jsonb); GRANT SELECT ON bell, big TO haops_alerts;
	INSERT INTO big SELECT i, (SELECT jsonb_agg(0) FROM generate_series(1, 300000)) FROM generate_series(1, 100) i');
sql("INSERT INTO haops.alert_rule (name, query, every) VALUES ('of_others', 'SELECT rings FROM public.bell', '1 s')");
sql('SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type LIKE \'pg_haops alerts\'');
rings('nobody');

# Its limit passes while the rows are made texts, where nothing looks for a cancel.
sql("INSERT INTO haops.alert_rule (name, query, every) VALUES ('a_late', 'SELECT * FROM public.big', '1 s')");
rings('one that is late');
sql("DELETE FROM haops.alert_rule WHERE name = 'a_late'");

sql("INSERT INTO haops.alert_rule (name, query, every)
	SELECT 'a_slow' || i, 'SELECT pg_sleep(1.9), ' || i || ' AS n', '1 s' FROM generate_series(1, 12) i");
rings('a dozen slow ones');
sql("DELETE FROM haops.alert_rule WHERE name LIKE 'a_slow%'");

for my $column ('pending_for', 'keep_firing_for', 'repeat_every')
{
	is($cluster->sql_or_error($leader, "UPDATE haops.alert_rule SET $column = '300000 years' WHERE name = 'of_others'"),
		undef, "no $column of 300000 years");
}

undef $cluster;
done_testing();
