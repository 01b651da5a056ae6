# When no client can log in, status and the events say so, and the leader stays.
use strict;
use warnings;
use Test::More;
use HaOps;

my $cluster = HaOps->new(nodes => 2, witnesses => 1,
	options => "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\npg_haops.stall_limit = 5s");
my $hba = $cluster->data('n1') . '/pg_hba.conf';
my $rules = $cluster->run_ok('cat', $hba);
my $admin = $cluster->session('n1');

sub status { return join ' ', $cluster->run(qw(pg_haops status --events --data), $cluster->data('n1')) }
sub until_status { my ($pattern) = @_; return $cluster->until_true(sub { status() =~ $pattern }, "$pattern") }

sub login
{
	my ($role) = @_;
	return (qw(psql -XAtw -d postgres -c), 'SELECT 1', '-U', $role, '-h', $cluster->dir, '-p',
		$cluster->node('n1')->{port});
}

sub logs_in { return ($cluster->run(login(@_)))[0] == 0 }

sub put_first
{
	my ($lines, $role, $admitted) = @_;

	open(my $file, '>', $hba) or die "$hba: $!";
	print $file "$lines\n$rules";
	close $file;
	$admin->do('SELECT pg_reload_conf()');
	return $cluster->until_true(sub { !logs_in($role) == !$admitted }, 'the rules are in force');
}

$admin->do('CREATE ROLE shop LOGIN; CREATE ROLE retired LOGIN');
put_first('local all shop,retired trust', 'shop', 1);
logs_in('retired') or die;

put_first("local all retired reject\nlocal all shop trust", 'retired', 0);
$cluster->pass_time(13);
unlike(status(), qr/rejects all clients/, 'one rejected client is no problem');

for my $lines ('local all shop,retired reject', "local all all reject\nhost all all all reject")
{
	put_first($lines, 'shop', 0);
	ok(until_status(qr/^n1: its pg_hba.conf rejects all clients/m), "status reports: $lines");
	isnt(($cluster->run(qw(pg_haops status --data), $cluster->data('n1')))[0], 0, 'and fails');
	until_status(qr/the leader is unusable.*rejects all clients/);
	put_first('local all shop trust', 'shop', 1);
	ok($cluster->until_true(sub { status() !~ /^n1: its pg_hba/m }, 'it is over'), 'until a client is admitted');
}

# A rename locks the database as a copy of a template does.
$admin->do("CREATE DATABASE busy");
$admin->do('BEGIN; ALTER DATABASE busy RENAME TO other');
$cluster->spawn('visitor', login('postgres'), '-d', 'busy') for 1 .. 3;
$cluster->pass_time(13);
unlike(status(), qr/logins hang/, 'logins that wait for one locked database are no problem');
$admin->do('ROLLBACK');

$admin->do('BEGIN; LOCK pg_authid');
$cluster->spawn('client', login('shop'));
ok(until_status(qr/^n1: new logins hang/m), 'status reports logins that hang');
like(status(), qr/^NOT ready: no client can log in to the leader n1/m, 'and does not say ready');
ok(until_status(qr/the leader is unusable.*logins hang/), 'so does a critical event');
$admin->do('ROLLBACK');
ok($cluster->until_true(sub { status() !~ /^n1: new logins/m }, 'it is over'), 'until the lock is released');
unlike(status(), qr/the leader resigns|switchover to/, 'the leader has stayed all the time');

undef $admin;
undef $cluster;
done_testing();
