# ChaosApplication.pm: what `test/soak/chaos --application` puts around the cluster, and the judges for it.
#
# Each node has a PgBouncer, and an instance of pg-boss writes through each. pgaudit and pg_cron are preloaded, and a
# backup server runs. Only the cluster gets faults.
package ChaosApplication;

use strict;
use warnings;
use HaBackup;
use HaPooler;
use Prober;

use constant SETTINGS => "shared_preload_libraries = 'pg_stat_statements, pgaudit, pg_cron, pg_haops'\n"
  . "pgaudit.log = 'write, ddl'\ncron.use_background_workers = on\nmax_worker_processes = 32\n";
use constant { GROWTH_SHARE => 0.25, GROWTH_KB => 1024, SAMPLES_IN_A_THIRD_MIN => 3 };

sub new
{
	my ($class, $cluster, $leader) = @_;
	my $self = bless { cluster => $cluster, memory => {} }, $class;

	die "--application needs a network of its own\n" if !$cluster->net;
	$cluster->sql($leader, $_) for 'CREATE DATABASE shop', 'CREATE EXTENSION pg_cron', 'CREATE EXTENSION pgaudit',
	  'CREATE TABLE cron_runs (at timestamptz DEFAULT now())',
	  "SELECT cron.schedule('* * * * *', 'INSERT INTO cron_runs DEFAULT VALUES')";
	my $rules = $cluster->run_ok(qw(pg_haops config hba show --data), $cluster->data($leader));
	HaBackup::write_file($cluster->dir . '/rules', "host shop postgres samenet trust\n$rules");
	$cluster->run_ok(qw(pg_haops config hba set), $cluster->dir . '/rules', '--data', $cluster->data($leader));
	$self->{poolers}{$_} = HaPooler->new(dir => $cluster->dir . "/pooler-$_", host => $cluster->host($_), port => 6432,
		prefix => [ $cluster->inside($_) ], server => $cluster->place($leader, 'port'), databases => ['shop'])
	  for $cluster->names;
	$cluster->run_ok(qw(pg_haops config set --data), $cluster->data($leader),
		'pg_haops.poolers=' . join(', ', map { $self->{poolers}{$_}->entry } $cluster->names));
	$self->{backup} = HaBackup->new($cluster);
	$self->{backup}->start(qw(--full-every 20min --drill-every never --report-every 10s));
	$self->{backup}->until_good(1);
	return $self;
}

# An instance that has ended is started again, as a service manager would do it. They start one at a time, because the
# first one creates the schema.
sub supervise
{
	my ($self) = @_;
	my $cluster = $self->{cluster};

	return if Prober::now() < ($self->{not_before} // 0);
	$self->{not_before} = Prober::now() + 3;
	my ($name) = grep { !$self->{pid}{$_} || !$cluster->lives($self->{pid}{$_}) } $cluster->names or return;
	$self->{pid}{$name} = $cluster->spawn("jobs-$name", 'env', "NODE_PATH=$ENV{PLACE}/work/node_modules", 'node',
		"$ENV{PLACE}/tree/test/soak/jobs.js", 'postgres://postgres@' . $self->{poolers}{$name}->name . '/shop');
	return;
}

sub acknowledged
{
	my ($self, $name) = @_;
	return $self->{cluster}->log_of("jobs-$name") =~ /^acknowledged (\S{36})$/mg;
}

# This function records the anonymous memory of the largest process of each kind.
sub sample_memory
{
	my ($self) = @_;
	my $cluster = $self->{cluster};
	my %backup = %{ $self->{backup}->processes };
	my %kind = map { $backup{$_} => "backup server: $_" } keys %backup;
	my %largest;

	for my $pid (map { $cluster->everything($_) } $cluster->names)
	{
		my $title = eval { HaBackup::read_file("/proc/$pid/cmdline") } // '';
		$kind{$pid} = $1 if $title =~ /(pg_haops[ \0][a-z]+|startup|checkpointer|^postgres(?=\0))/;
	}
	for my $pid (keys %kind)
	{
		my ($kb) = (eval { HaBackup::read_file("/proc/$pid/status") } // '') =~ /^RssAnon:\s*(\d+)/m or next;
		$largest{ $kind{$pid} } = $kb if $kb > ($largest{ $kind{$pid} } // 0);
	}
	push @{ $self->{memory}{tr/\0/ /r} }, $largest{$_} for keys %largest;
	return;
}

# After a round, every instance must write again by itself. The backup server gets the key, which may have been rotated.
sub judge_round
{
	my ($self, $pump) = @_;
	my %before = map { $_ => scalar(() = $self->acknowledged($_)) } $self->{cluster}->names;
	my $until = Prober::now() + 60;

	$self->{backup}->renew_key;
	while (%before && Prober::now() < $until)
	{
		$pump->(1);
		delete $before{$_} for grep { (() = $self->acknowledged($_)) > $before{$_} } keys %before;
	}
	$self->sample_memory;
	return map { "the application does not write through the pooler of $_" } sort keys %before;
}

# A full disk makes PostgreSQL abort with a PANIC. The faults kill only with other signals than these.
sub judge_crashes
{
	my ($self) = @_;
	my @crashes;

	for my $name ($self->{cluster}->names)
	{
		# pgaudit writes 100 MB an hour, in which the patterns below would take hours.
		my $log = join "\n", grep { /PANIC|terminated by signal/ } split /\n/, $self->{cluster}->log_of($name);
		my %full = map { $_ => 1 } $log =~ /\[(\d+)\].* PANIC: .*No space left/g;

		while ($log =~ /^(.*\(PID (\d+)\) was terminated by signal (?:4|6|7|8|11)\b.*)/mg)
		{
			push @crashes, "a crash: $1" if !$full{$2};
		}
	}
	return @crashes;
}

# The medians of the first and of the last third of the rounds are compared. A process that was seldom seen is
# short-lived, and one sample of it at a busy moment would decide its median.
sub judge_memory
{
	my ($self, $report) = @_;
	my @grown;

	for my $kind (sort keys %{ $self->{memory} })
	{
		my @kb = @{ $self->{memory}{$kind} };
		my $third = int(@kb / 3);

		if ($third < SAMPLES_IN_A_THIRD_MIN)
		{
			$report->('%s: not judged, because it was seen in only %d rounds', $kind, scalar @kb);
			next;
		}
		my ($first, $last) = map { (sort { $a <=> $b } @$_)[ $third / 2 ] } [ @kb[ 0 .. $third - 1 ] ],
		  [ @kb[ -$third .. -1 ] ];

		$report->('%s: %d kB at first, %d kB at last', $kind, $first, $last);
		push @grown, "$kind has grown from $first to $last kB" if $last > $first * (1 + GROWTH_SHARE) + GROWTH_KB;
	}
	return @grown;
}

# A restore to the end of the WAL must have all rows of the prober, and all jobs, that were acknowledged.
sub judge_restore
{
	my ($self, $report, @rows) = @_;
	my ($cluster, $backup) = @$self{qw(cluster backup)};
	my ($data, $port) = ($cluster->dir . '/restored', HaOps::free_port());

	kill 'TERM', values %{ $self->{pid} };
	my @jobs = map { $self->acknowledged($_) } $cluster->names;
	$backup->until_received;
	my ($status, undef, $error) = $backup->run(qw(restore --to latest --data), $data);
	return "the restore has failed: $error" if $status != 0;
	$cluster->run_ok(qw(pg_ctl start -D), $data, '-l', "$data.log", '-o', "-p $port -c listen_addresses=");
	my $ask = sub { return split /\n/, $cluster->run_ok(qw(psql -XAt -p), $port, '-h', $cluster->dir, '-d', $_[0], '-c',
		$_[1]) };
	my %there = map { $_ => 1 } $ask->(postgres => "SELECT client || ' ' || seq FROM haops_bench"),
	  $ask->(shop => 'SELECT id FROM pgboss.job');
	my ($runs) = $ask->(postgres => 'SELECT count(*) FROM cron_runs');
	$cluster->run_ok(qw(pg_ctl stop -D), $data);
	my @missing = grep { !$there{$_} } @rows, @jobs;

	$report->('restored: %d acknowledged rows and %d jobs, of which %d are missing; %d runs of pg_cron; %d backups',
		scalar @rows, scalar @jobs, scalar @missing, $runs, scalar $backup->good);
	return (@missing ? "the restore lacks acknowledged rows, such as $missing[0]" : (),
		@jobs && $runs ? () : 'pg-boss or pg_cron has not written anything');
}

1;
