#
# The mode "migrations" of bench/incidents. Each framework is taken back to an earlier schema, and then migrates behind
# dumps and under traffic, first without the lock guard and then with it. A run that fails is repeated without dumps.
# Both must end with the same schema, which half a migration would prevent.
#
use strict;
use warnings;
use HaBackup;
use List::Util qw(max);
use Programs;
use Shop;

use constant { STALL_S => 5, CLIENTS => 8, WAIT_MAX_S => 1 };

die "usage: see bench/incidents\n" if @ARGV;
STDOUT->autoflush;
local $HaOps::DEADLINE = 150;
Programs::install();
my $shop;

sub rails { return Programs::rails($shop, 'deploy', @_) }

sub django
{
	my @arguments = @_;

	return ('env', 'PGHOST=' . $shop->dir, 'PGPORT=' . $shop->node('n1')->{port}, 'PGUSER=deploy',
		qw(/usr/bin/python3 -B -m django), @arguments, qw(--pythonpath bench/clients --settings django_settings));
}

my @frameworks = (
	{ name => 'Rails', users => 'users', history => 'schema_migrations',
		back => sub { rails(qw(db:migrate VERSION=20190620135549)) }, forward => sub { rails('db:migrate') } },
	{ name => 'Django', users => 'auth_user', history => 'django_migrations',
		back => sub { django(qw(migrate auth 0001)) }, forward => sub { django('migrate') } });

sub start
{
	my ($name, @command) = @_;
	my $pid = $shop->spawn($name, @command);

	$shop->{clients}{$pid} = 1;
	return $pid;
}

sub tables { return split /\n/, $shop->deploy(q{SELECT tablename FROM pg_tables WHERE schemaname = 'public'}) }

# Half of the statements write the table of users, and the others read any table. Each is logged with its time.
sub start_traffic
{
	my ($framework, $log, @tables) = @_;
	my %weight = ((map { ("SELECT FROM $_ LIMIT 1" => 1) } @tables),
		"UPDATE $framework->{users} SET id = id WHERE id = 1" => scalar @tables);
	my @scripts;

	for my $statement (sort keys %weight)
	{
		my $path = $shop->dir . '/traffic' . @scripts;

		HaBackup::write_file($path, "$statement;\n\\sleep 20 ms\n");
		push @scripts, "--file=$path\@$weight{$statement}";
	}
	return start('traffic', qw(pgbench -n -T 86400 -c), CLIENTS, '--log', "--log-prefix=$log", @scripts,
		$shop->conninfo(name => 'web'));
}

sub logged_us
{
	my ($log) = @_;

	return map { HaBackup::read_file($_) =~ /^\d+ \d+ (\d+) /mg } glob "$log.*";
}

sub start_dumps
{
	my $pid = start('dump', 'sh', '-c', 'while :; do pg_dump "$0" | (sleep "$1"; wc -c); done',
		$shop->conninfo(name => 'pg_dump', user => 'deploy'), STALL_S);

	$shop->until_true(sub { $shop->sql('n1', "SELECT 1 FROM pg_stat_activity WHERE query ~ '^COPY'") }, 'it copies');
	return $pid;
}

# Returns the longest wait of a client, and the schema at the end.
sub migrate
{
	my ($framework, $guard) = @_;
	my $log = $shop->dir . "/waits_$guard";
	my $applied = sub { $shop->deploy("SELECT count(*) FROM $framework->{history}") };

	$shop->sql('n1', "ALTER ROLE deploy SET pg_haops.lock_guard = $guard");
	my %is_kept = map { $_ => 1 } tables();
	$shop->run_ok($framework->{back}->());
	my $traffic = start_traffic($framework, $log, grep { $is_kept{$_} } tables());
	my ($before, $dumps) = ($applied->(), start_dumps());
	my ($status) = $shop->run($framework->{forward}->());
	my $behind_dumps = $applied->() - $before;

	$shop->stop_clients($dumps);
	$shop->run_ok($framework->{forward}->()) if $status != 0;

	# pgbench writes its log in blocks, so the waits are in it once many more lines have come.
	my $lines = logged_us($log);
	$shop->until_true(sub { logged_us($log) > $lines + 1000 }, 'the clients go on');
	$shop->stop_clients($traffic);
	die "bench: a client has failed\n" . $shop->log_of('traffic') if $shop->log_of('traffic') =~ /aborted/;
	my $longest_s = max(logged_us($log)) / 1e6;
	printf "%-10s %-6s %10d %13d %15.2f\n", $framework->{name}, $guard, $applied->() - $before, $behind_dumps,
	  $longest_s;
	return ($longest_s, $shop->run_ok(qw(pg_dump --schema-only), $shop->conninfo(name => 'pg_dump', user => 'deploy'))
		  =~ s/^\\(?:un)?restrict .*//mgr);
}

my $missed = 0;
printf "%-10s %-6s %10s %13s %15s\n", qw(framework guard migrations behind_dumps longest_wait_s);
for my $framework (@frameworks)
{
	$shop = Shop->open_shop('', alone => 1);
	$shop->run_ok($framework->{forward}->());
	my ($unguarded_s, $plain_schema) = migrate($framework, 'off');
	my ($guarded_s, $schema) = migrate($framework, 'on');

	$shop->end;
	die "bench: no migration of $framework->{name} has met a dump\n" if $unguarded_s < WAIT_MAX_S;
	die "bench: the schemas of $framework->{name} differ\n" if $schema ne $plain_schema;
	$missed = 1 if $guarded_s > WAIT_MAX_S;
}
exit $missed;
