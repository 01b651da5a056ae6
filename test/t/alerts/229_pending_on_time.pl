# The evaluation at the end of pending_for counts, also when it comes a moment early. A long reason keeps its end.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 1);
my $node = $cluster->until_writable;

$cluster->sql($node, $_) for 'CREATE EXTENSION IF NOT EXISTS pg_haops', <<'SQL';
INSERT INTO haops.alert_rule (name, query, every, pending_for, identified_by) VALUES
	('early', $$SELECT 'could not ' || repeat('x', 200) || ': refused' AS reason$$, '15 s', '15.2 s', '{}')
SQL
my $fired = "FROM haops.alert_history WHERE rule = 'early' AND fired_at IS NOT NULL";
$cluster->until_true(sub { $cluster->sql($node, "SELECT count(*) $fired") }, 'it fires', 90);
cmp_ok($cluster->sql($node, "SELECT extract(epoch FROM fired_at - starts_at) $fired"), '<', 25,
	'at the second evaluation');
like($cluster->sql($node, "SELECT labels ->> 'reason' $fired"), qr/^could not x+\.\.\.x+: refused$/, 'with the cause');
done_testing();
