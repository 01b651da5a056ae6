# What test/machines/systemd runs on its machine: n1 under Debian's unit, n2 under one like PGDG's, and a witness.
use strict;
use warnings;
use Carp;
use Test::More;
use Time::HiRes ();

my ($bin) = @ARGV;
my ($major) = $bin =~ /(\d+)/;
my ($debian, $pgdg) = ("postgresql\@$major-main", "postgresql-$major");
my ($n1, $n2) = ("/var/lib/postgresql/$major/main", '/var/lib/postgresql/n2');
my $units = '/etc/systemd/system';
my $key = "$n1/pg_haops/pgsql_tmp/key";

sub output
{
	my ($command) = @_;

	open(my $from, '-|', 'sh', '-ec', "exec 2>&1; $command") or croak $!;
	my $text = do { local $/ = undef; <$from> };
	close $from;
	return $text =~ s/\n\z//r;
}

sub must { my ($command) = @_; my $text = output($command); return $? == 0 ? $text : croak "$command: $text" }
sub property { my ($unit, $name) = @_; return must("systemctl show --value -p $name $unit") }

sub eventually
{
	my ($condition, $what) = @_;
	my $deadline = time + 90;

	while (!$condition->())
	{
		croak "timed out: $what\n", output('journalctl -n 40; tail /var/log/postgresql/*') if time > $deadline;
		Time::HiRes::sleep(0.3);
	}
	return pass($what);
}

sub ready
{
	my ($what) = @_;
	return eventually(sub { output("pg_haops status --data $n1") =~ /^ready/m }, $what);
}

sub survives_kill
{
	my ($unit) = @_;
	my $pid = property($unit, 'MainPID') or croak "$unit does not run";

	kill 'KILL', $pid;
	return eventually(sub { property($unit, 'MainPID') !~ /^(?:0|$pid)$/ && property($unit, 'SubState') eq 'running' },
		"$unit starts again after a kill");
}

sub stays_stopped
{
	my ($unit, $command) = @_;

	must($command);
	eventually(sub { property($unit, 'ActiveState') eq 'inactive' }, "$unit stays down after $command");
	return must("systemctl start $unit");
}

sub lead_and_return
{
	my ($what) = @_;

	for my $node (qw(n2 n1))
	{
		must("pg_haops switchover --to $node --data $n1");
		ready("$what: the old leader follows $node");
	}
	return;
}

must(<<"END");
install -d -o postgres -m 700 /var/lib/pg_haops
install -d -o postgres /var/lib/postgresql /run/postgresql
install -D /tmp/systemd/pg_haops.conf $units/postgresql\@.service.d/pg_haops.conf
cp /tmp/systemd/pg_haops-witness.service /tmp/systemd/pg_haops-report.* $units
printf '%s\\n' [Service] Type=oneshot RemainAfterExit=yes 'ExecStart=ip address add 10.0.0.1/32 dev lo' \\
	[Unit] Before=network-online.target [Install] WantedBy=network-online.target >$units/address.service
printf '%s\\n' [Service] Type=notify User=postgres KillMode=mixed KillSignal=SIGINT TimeoutSec=0 \\
	'ExecStartPre=test -d $n2/base' 'ExecStart=$bin/postgres -D $n2' >$units/$pgdg.service
systemctl enable address
pg_createcluster $major main -o listen_addresses=localhost,10.0.0.1
systemctl start $debian
END
like(output("$bin/pg_isready -h 10.0.0.1"), qr/accepting/, 'the server waits for its address');
stays_stopped($debian, "runuser -u postgres -- pg_ctlcluster $major main stop");

must(<<"END");
systemctl stop $debian
pg_haops create --name n1 --cluster test --address 10.0.0.1:5432 --peer 10.0.0.1:7432 --start
$bin/pg_haops join --data $n2 --name n2 --key $key --through 10.0.0.1:7432 --address 10.0.0.1:5433 --peer 10.0.0.1:7433
systemctl start $pgdg
pg_haops witness --service --name w1 --key $key --listen 10.0.0.1:7434 --join 10.0.0.1:7432
END
ready('the cluster is ready');
must("pg_haops switchover --to n2 --data $n1");
ready("a former leader rejoins under Debian's unit");
stays_stopped($debian, "runuser -u postgres -- $bin/pg_ctl -D $n1 stop");
survives_kill($_) for $debian, 'pg_haops-witness';
ready('both are back');

like(output("pg_haops doctor --data $n2"), qr/would not restart the server after a switchover/,
	'doctor reports Type=notify without Restart');
like(output("pg_haops switchover --to n1 --data $n1"), qr/needs Restart=on-failure/, 'switchover refuses it');
must("install -D /tmp/systemd/pg_haops-pgdg.conf $units/$pgdg.service.d/pg_haops.conf; systemctl daemon-reload");
must("pg_haops switchover --to n1 --data $n1");
ready('with the drop-in, the former leader rejoins');
is(property($pgdg, 'ExecStartPre'), '', 'and nothing refuses an interrupted rewind');
stays_stopped($pgdg, "runuser -u postgres -- $bin/pg_ctl -D $n2 stop");
survives_kill($pgdg);

must(<<"END");
systemctl stop $pgdg
sed 's|/usr/local/pgsql/bin|$bin|; s|/usr/local/pgsql/data|$n2|' /tmp/systemd/pg_haops-notify.service >$units/n2.service
systemctl daemon-reload
systemctl start n2 pg_haops-report.timer
END
ready('n2 runs under pg_haops-notify.service');
lead_and_return('pg_haops-notify.service');
like(property('pg_haops-report.timer', 'NextElapseUSecRealtime'), qr/^Mon .* 07:(?![03]0)/,
	'the report avoids the hour');

done_testing();
my $failed = grep { !$_ } Test::More->builder->summary;
print 'systemd: ', Test::More->builder->current_test - $failed, " passed, $failed failed\n";
