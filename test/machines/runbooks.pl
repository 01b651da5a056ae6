#
# runbooks.pl: what test/machines/run does inside its namespaces. Arguments: the release's root, an empty folder, and
# a minimal system of that release, or ''.
#
use strict;
use warnings;
use POSIX ();
use Test::More;
use Time::HiRes qw(time);

my ($base, $place, $minimal) = @ARGV;
my %address = (n1 => '10.0.0.1', n2 => '10.0.0.2', w1 => '10.0.0.3', n3 => '10.0.0.4');
my @clean = qw(env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LANG=C.UTF-8
  DEBIAN_FRONTEND=noninteractive PGPASSWORD=secret);
my $APP = 'host=10.0.0.1,10.0.0.2 user=app dbname=shop target_session_attrs=read-write connect_timeout=2';
my (%init, $major);

$| = 1;

# The machines end with this process, which must not wait for them.
sub finish
{
	my $failed = grep { !$_ } Test::More->builder->summary;

	print 'machines: ', Test::More->builder->current_test - $failed, " passed, $failed failed\n";
	POSIX::_exit($failed ? 1 : 0);
}
$SIG{__DIE__} = sub { return if $^S // 1; fail($_[0]); finish() };

sub must { system('sh', '-ec', $_[0]) == 0 or die "failed: $_[0]"; return }

# Output and error output; $? is set.
sub output
{
	my $pid = open(my $from, '-|') // die $!;

	if ($pid == 0)
	{
		open(STDERR, '>&', \*STDOUT) and open(STDIN, '<', '/dev/null') and exec 'timeout', 1200, @_;
		POSIX::_exit(127);
	}
	my $text = do { local $/ = undef; <$from> };
	close $from;
	return $text // '';
}

sub on { return output('nsenter', '-t', $init{ $_[0] }, qw(-n -p -m -r -w), @clean, 'bash', '-c', "cd /root; $_[1]") }
sub sql { return on($_[0], qq{cd /; runuser -u postgres -- psql -XAtq -d shop -c "$_[1]"}) =~ s/\n\z//r }

sub types
{
	my ($machine, $command) = @_;

	# A small release has no ip.
	my $text = $command =~ /^ip / ? output('nsenter', '-t', $init{$machine}, qw(-n sh -c), $command) :
	  on($machine, $command);

	ok($? == 0, "$machine: $command") or diag($text, on($machine, 'tail -n 20 /var/log/postgresql/*')), finish();
	note $text if $command =~ /^pg_haops/;
	return $text;
}

sub overlay
{
	my ($name, $lower) = @_;
	my $at = "$place/$name";

	must("mkdir -p $at/upper $at/work $at/root
		mount -t overlay overlay -o lowerdir=$lower,upperdir=$at/upper,workdir=$at/work $at/root
		mount --rbind /dev $at/root/dev; mount -t tmpfs shm $at/root/dev/shm");
	return "$at/root";
}

# Its first process only reaps.
sub boot
{
	my ($name, $root, @network) = @_;
	my $reap = '$SIG{CHLD} = "IGNORE"; $| = 1; print "up\n"; select(undef, undef, undef, undef) while 1';
	my $pid = open(my $up, '-|', 'unshare', @network, qw(--mount --pid --fork --kill-child), "--mount-proc=$root/proc",
		'chroot', $root, 'perl', '-e', $reap) or die $!;

	<$up> // die "$name does not boot";
	$init{"$name pipe"} = $up;
	$init{$name} = 0 + `pgrep -P $pid`;
	return;
}

# ---- The packages, built on that release, which also gives the machines what the packages depend on ----

must("mount -t tmpfs place $place");
my $builder = overlay('builder', $base);
must("mkdir -p $builder/srv/tree; test/files copy $builder/srv/tree");
must("bash -ec '. test/matrix/lib.sh; lend_compiler $builder'");
boot('builder', $builder);
my $reuse = $base eq '/' && -e 'pg_haops.so' ? 1 : '';
must("cp -a --parents build/lib/[!s]* build/lib/s[!i]* build/server $builder/srv/tree") if $reuse;
types(builder => "cd /srv/tree && PG_HAOPS_REUSE_BUILD=$reuse make -s deb");
is(on(builder => 'lintian --allow-root --fail-on error,warning /srv/tree/build/packages/*.deb'), '',
	'lintian accepts them');
unlike(on(builder => 'cd $(mktemp -d); for deb in /srv/tree/build/packages/*.deb; do dpkg -x $deb .; done
	readelf -d usr/bin/pg_haops usr/lib/postgresql/*/{bin/pg_haops,lib/pg_haops.so}'),
	qr/R(?:UN)?PATH|libgcc|libatomic|Error/, 'they need no library of the compiler');
must("rm -rf build/machines; mkdir -p build/machines; cp $builder/srv/tree/build/packages/*.deb build/machines")
  if $base eq '/';    # test/machines/reboot installs them.
($major) = on(builder => 'ls /srv/tree/build/packages') =~ /postgresql-(\d+)-/;

# The machines reach no mirror, so what apt fetches for the packages is fetched here.
if ($minimal)
{
	$base = overlay('fresh', $minimal);
	must("cp -r $builder/srv/tree/build/packages $base/tmp
		printf '#!/bin/sh\\nexit 101\\n' >$base/usr/sbin/policy-rc.d; chmod +x $base/usr/sbin/policy-rc.d");
	boot('fresh', $base);
	types(fresh => "apt-get update -qq && apt-get install -qy --no-install-recommends /tmp/packages/*pg-haops_*.deb &&
		dpkg --purge postgresql-$major-pg-haops pg-haops && rm -r /usr/sbin/policy-rc.d /tmp/packages &&
		! which cc make");
}

# The packages must install and run without the compiler that has built them, and without its libraries.
chomp(my $compiler = output(qw(bash -ec), '. test/matrix/lib.sh; compiler_prefix'));

boot('switch', overlay('switch', $base), '--net');
my @switch = ('nsenter', '-t', $init{switch}, '-n');
must("@switch ip link add br0 type bridge; @switch ip link set br0 up");
for my $name (sort keys %address)
{
	my $root = overlay($name, $base);

	must("[ ! -d $root$compiler ] || mount -t tmpfs -o mode=755 empty $root$compiler") if $compiler;
	must("cp -r $builder/srv/tree/build/packages $root/srv/
		install -D -t $root/usr/local/bin test/machines/ssh; cp test/machines/systemctl $root/bin
		cd $root; rm -rf etc/postgresql/* var/lib/postgresql/* etc/apt/sources.list etc/apt/sources.list.d/* run/systemd
		rm -f var/lib/man-db/auto-update    # or each installation would index all manual pages again
		echo 'deb [trusted=yes] file:/srv/packages ./' >etc/apt/sources.list
		od -An -N16 -tx1 /dev/urandom | tr -d ' ' >etc/machine-id");
}
for my $name (sort keys %address)
{
	must("cd $place; mkdir -p $name/root/machines/$address{$_}; mount --bind $_/root $name/root/machines/$address{$_}")
	  for qw(n1 n2);
	boot($name, "$place/$name/root", '--net');
	must("@switch ip link add $name type veth peer name eth0 netns $init{$name}; @switch ip link set $name master br0 up
		nsenter -t $init{$name} -n sh -ec 'ip link set lo up; ip link set eth0 up
			ip address add $address{$name}/24 dev eth0'");
	types($name => "test ! -e $compiler/lib/gcc") if $compiler;
	types($name => 'apt-get update -qq' . ($name eq 'w1' ? '' : " && pg_createcluster $major main --start"));
}

# ---- n1 as a DBA has it: includes, an application with a password, a map, a setting of the application's own ----

my $etc = "/etc/postgresql/$major/main";
types(n1 => qq{[ -d $etc/conf.d ] || { mkdir $etc/conf.d; echo "include_dir 'conf.d'" >>$etc/postgresql.conf; }
	printf "listen_addresses = '*'\\nshared_buffers = 40MB\\nshop.motto = 'it''s #1'\\n" >$etc/conf.d/a.conf
	echo app >$etc/users; echo 'host shop \@users 10.0.0.0/24 scram-sha-256' >>$etc/pg_hba.conf
	echo 'staff "a b" app' >>$etc/pg_ident.conf; pg_ctlcluster $major main restart; cd /
	runuser -u postgres -- psql -qc "CREATE ROLE app LOGIN PASSWORD 'secret'" -c 'CREATE DATABASE shop OWNER app'
	pgbench -i -q '$APP'});

# What must hold after a section, beyond the exit codes of its commands.
my %after = (
	'Check the cluster' => sub {
		is(sql(n2 => "SELECT current_setting('shop.motto'), current_setting('shared_buffers'),
			current_setting('listen_addresses')"),
			"it's #1|40MB|*", 'n2 has the settings of n1');
		is(sql(n2 => 'SELECT sys_name FROM pg_ident_file_mappings'), 'a b', 'and its map');
		like(on(w1 => 'pg_haops status'), qr/n1 leads/, 'the witness is found without a word');
		like(on(n2 => 'runuser -u postgres -- pg_haops status'), qr/n1 leads/, "it works for the server's user, too");
		is(on(n1 => '. /usr/share/bash-completion/completions/pg_haops; COMP_WORDS=(pg_haops join --rep); COMP_CWORD=2;
			_pg_haops pg_haops; echo $COMPREPLY'), "--replace\n", 'completion');
		on(n1 => "echo 'host shop late 10.0.0.0/24 trust' >>$etc/pg_hba.conf");
		like(on(n2 => 'pg_haops doctor'), qr/n2 lacks the line host shop late/,
			'doctor sees a rule that only the leader has');
		on(n1 => "sed -i '\$d' $etc/pg_hba.conf");
	},
	'Change settings' => sub { is(sql($_, 'SHOW max_connections'), 300, "$_ has the new limit") for qw(n1 n2) },
	'Test a failover' => sub {
		types(n1 => "psql '$APP' -c 'UPDATE pgbench_branches SET bbalance = 7'");
		is(sql(n2 => 'SELECT pg_is_in_recovery()'), 'f', 'the application writes on the node that joined');
	},
	'Back to plain PostgreSQL' => sub {
		is(sql(n2 => "UPDATE pgbench_branches SET bbalance = bbalance + 1 RETURNING bbalance"), 8, 'it takes writes');
		is(sql(n2 => "SELECT count(*) FROM pg_replication_slots
			UNION ALL SELECT count(*) FROM pg_roles WHERE rolname ~ 'haops_(repl|back)'"),
			"0\n0", 'no slot and no role for members is left');
		is(on(n2 => "cat $etc/p*.conf /var/lib/postgresql/$major/main/*.conf | sed 's/ # kept by .*//' |
			grep haops | grep -v ^ssl_"), '', 'and no line but those of the certificate');
		types(n3 => "pg_ctlcluster $major main start");
		is(sql(n3 => 'SELECT pg_is_in_recovery()'), 't', 'a member that has left is no second primary');

		# For the next section: as repmgr leaves a primary and its standby.
		types(n2 => "echo 'host replication repmgr 10.0.0.0/24 trust' >>$etc/pg_hba.conf
			pg_ctlcluster $major main reload");
		sql(n2 => "CREATE ROLE repmgr LOGIN REPLICATION; SELECT pg_create_physical_replication_slot('repmgr_slot_3')");
		sql(n3 => "ALTER SYSTEM SET $_")
		  for "primary_conninfo = 'host=10.0.0.2 user=repmgr'", "primary_slot_name = 'repmgr_slot_3'";
		types(n3 => "pg_ctlcluster $major main reload");
	},
	'From repmgr or Patroni' => sub {
		like(on(n2 => 'pg_haops status'), qr/n3 +standby +following/, 'the standby is a member');
	});

# What status, doctor and haops.readiness say on a machine whose server runs in a cluster with a leader.
my $compared = 0;

sub verdicts
{
	my $text = on($_[0], q{cd /; pg_lsclusters -h | grep -q online && pg_haops status --json --timeout 1 2>/dev/null |
		grep -E '^  "(verdict|leader)"' && pg_haops doctor --json --timeout 1 2>/dev/null | grep '^  "verdict"' &&
		runuser -u postgres -- psql -XAtc "SELECT format('\\"verdict\\": \\"%s\\"', verdict) FROM haops.readiness"});
	my @said = $text =~ /"verdict": "(\w+)"/g;

	return $text =~ /"leader": null/ ? () : @said;
}

# They are asked in turn, so a change can come between them.
sub require_one_verdict
{
	my ($machine, $command) = @_;
	my @said;

	for (1 .. 20)
	{
		@said = verdicts($machine);
		next if grep { $_ ne $said[0] } @said;
		return $compared += @said > 1;
	}
	return fail("after $command status, doctor and haops.readiness agree, and do not say: @said");
}

# The manual names PostgreSQL 15.
sub for_this_release
{
	my ($command) = @_;

	$command =~ s/pg_dropcluster .*/$& && rm -rf $etc \/var\/lib\/postgresql\/*\/*.before-join/;
	return $command =~ s/\b15\b/$major/gr;
}

# Each section starts from the state that the previous one leaves.
my @order = (
	'Create the cluster', 'Add a standby', 'Add a witness', 'Check the cluster', 'Clients',
	'Change settings', 'Change client authentication', 'Stop the whole cluster', 'Minor upgrade',
	'Test a failover', 'Jobs on the leader only', 'Replace a node', 'Change an address',
	'Back to plain PostgreSQL', 'From repmgr or Patroni');
my %sections;

for my $name (qw(first-cluster.md applications.md failover.md runbooks.md upgrade.md migration.md))
{
	open(my $page, '<', "docs/$name") or die "docs/$name: $!";
	my $text = do { local $/ = undef; <$page> };

	$sections{ (/(.*)/)[0] } .= $_ for grep { /^\w\d# /m } split /^## /m, $text;
}
is_deeply([ sort keys %sections ], [ sort @order ], 'every section with commands is run') or finish();

for my $title (@order)
{
	my $section = $sections{$title};
	my $began = time;

	while ($section =~ /^(\w\d)# (.*)/mg)
	{
		my ($machine, $command) = ($1, $2);
		my $text = types($machine, for_this_release($command));

		# A server that has left hears of the cluster no more. Its views are no member's.
		require_one_verdict($command eq 'pg_haops leave' ? 'n2' : $machine, $command);
		is($text, "the job runs\n", 'on the leader') if $command =~ /the job runs/;
		is(on(n1 => $command), '', 'and not on a standby') if $command =~ /the job runs/;
	}
	(delete $after{$title} // sub { })->();
	note sprintf '%s: %.1f s', $title, time - $began;
}
is(join(', ', keys %after), '', 'all sections are there');
cmp_ok($compared, '>', 20, "status, doctor and haops.readiness have agreed after $compared steps");
done_testing();
finish();
