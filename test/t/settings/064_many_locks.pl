# E43: a promotion takes the locks of a prepared transaction a second time. Where they do not fit, no member could ever
# lead again. It starts with more room.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1, sync => 1);
my $old = $cluster->until_writable;
my ($new) = $cluster->others($old);

$cluster->sql($old, q{BEGIN; DO $$ BEGIN FOR i IN 1 .. 13000 LOOP EXECUTE 'CREATE SEQUENCE s' || i; END LOOP; END $$;
	PREPARE TRANSACTION 'big'});
$cluster->power_off($old);

# As a service manager does.
my $leader = $cluster->until_true(sub {
		for my $name ($old, $new)
		{
			$cluster->begin_start($name) if !$cluster->lives($cluster->{server}{$name});
			return $name if defined $cluster->sql_or_error($name, "COMMIT PREPARED 'big'");
		}
		return undef;
	}, 'somebody takes writes');
is($cluster->sql($leader, "SELECT nextval('s13000')"), 1, 'a member leads, and has the prepared transaction');
like($cluster->log_of($leader), qr/pg_haops: max_locks_per_transaction is set to "\d+"/, 'after a start with more room')
  if $cluster->sql($leader, 'SHOW server_version_num') < 160000;    # what fits depends on the version

undef $cluster;
done_testing();
