# HaBackup.pm: a backup server beside a cluster, and what stories do with its repository.
#
#     my $backup = HaBackup->new($cluster);
#     $backup->start('--drill-every', 'never');
#     $backup->until_good(1);
package HaBackup;

use strict;
use warnings;
use Carp;
use File::Basename ();
use File::Path ();
use HaOps;

our $QUICK = "pg_haops.election_timeout = 1s\npg_haops.heartbeat_interval = 100ms\ntrack_commit_timestamp = on\n";
my @alive;

# The cluster gets the extension, and a table t (id, at) for a writer.
sub new
{
	my ($class, $cluster, %args) = @_;
	my $self = bless { cluster => $cluster, dir => $cluster->dir . '/repository', key => $cluster->dir . '/backup.key',
		maker => $$, %args }, $class;

	push @alive, $self;
	$self->sql('CREATE EXTENSION IF NOT EXISTS pg_haops;
		CREATE TABLE IF NOT EXISTS t (id bigserial PRIMARY KEY, at timestamptz DEFAULT clock_timestamp())');
	$cluster->until_true(sub { $self->sql("SELECT rolcanlogin FROM pg_roles WHERE rolname = 'haops_backup'") eq 't' },
		'the backup server may log in');
	$self->renew_key;
	return $self;
}

sub dir { return $_[0]{dir} }
sub sql { return $_[0]{cluster}->sql($_[0]{cluster}->likely_leader || $_[0]->leader, $_[1]) }
sub log { return $_[0]{cluster}->log_of('backup') }
sub now { return $_[0]->sql('SELECT clock_timestamp()') }

sub leader
{
	my ($self) = @_;
	return $self->{cluster}->until_true(sub { $self->{cluster}->leader }, 'somebody leads');
}

sub write_file
{
	my ($path, $text) = @_;

	open(my $file, '>', $path) or croak "$path: $!";
	print $file $text;
	close $file or croak $!;
	return;
}

sub read_file
{
	open(my $file, '<', $_[0]) or croak "$_[0]: $!";
	local $/ = undef;
	return <$file> // '';
}

# Writes n1.conf, with the stanza s for n1 in the folder store, and these further global lines.
sub configure_pgbackrest
{
	my ($self, @lines) = @_;
	my ($dir, $port) = ($self->{cluster}->dir, $self->{cluster}->node('n1')->{port});

	File::Path::make_path("$dir/store");
	return write_file("$dir/n1.conf", join '', map { "$_\n" } '[global]', "repo1-path=$dir/store", 'start-fast=y',
		'log-level-file=off', "lock-path=$dir/lock", @lines, '[s]', "pg1-path=$dir/n1", "pg1-socket-path=$dir",
		"pg1-port=$port");
}

sub renew_key
{
	my ($self) = @_;

	write_file("$self->{key}.new",
		$self->{cluster}->run_ok('pg_haops', 'backup-key', '--data', $self->{cluster}->data($self->leader)));
	chmod 0600, "$self->{key}.new";
	rename "$self->{key}.new", $self->{key} or croak $!;
	return;
}

# ---- The backup server ----

sub command
{
	my ($self, @options) = @_;
	my $member = $self->{join} //= $self->{cluster}->place($self->leader, 'port');

	return ('pg_haops', 'backup-server', '--dir', $self->{dir}, '--key', $self->{key}, '--join', $member,
		(grep({ /--report-every/ } @options) ? () : ('--report-every', '500ms')), @options);
}

# Without options: those of the last start. The schedule begins half a week away, so that no story meets its moment.
sub start
{
	my ($self, @options) = @_;
	my $day = (qw(Sun Mon Tue Wed Thu Fri Sat))[ ((localtime)[6] + 3) % 7 ];

	$self->{options} = [@options] if @options || !$self->{options};
	$self->{pid} = $self->{cluster}->spawn('backup',
		$self->command('--at', sprintf('%s %02d:00', $day, ((localtime)[2] + 12) % 24), @{ $self->{options} }));
	return;
}

sub stop
{
	my ($self, $signal) = @_;
	my $pid = delete $self->{pid} or return;

	kill $_, $pid for $signal // 'TERM', 'CONT';
	$self->{cluster}->until_true(sub { !$self->{cluster}->lives($pid) }, 'the backup server has ended');
	return;
}

# It and all below it: { name => pid }.
sub processes
{
	my ($self, $pid) = @_;
	my %below = map { /(\d+) (\S+)/ ? ($2 => $1) : () } `ps -o pid=,comm= --ppid @{[ $pid // $self->{pid} ]}`;

	return { %below, (map { %{ $self->processes($_) } } values %below), $pid ? () : (server => $self->{pid}) };
}

sub until_sql
{
	my ($self, $query, $what, $limit) = @_;
	my $cluster = $self->{cluster};

	return $cluster->until_true(
		sub { my $leader = $cluster->leader; $leader && ($cluster->sql_or_error($leader, $query) // '') eq 't' },
		$what, $limit);
}

sub until_good
{
	my ($self, $count) = @_;

	$self->{cluster}->until_true(sub { $self->good >= $count }, "$count backups are good", 120);
	return ($self->good)[-1];
}

# Asks for a backup, and returns its row.
sub take
{
	my ($self, $kind) = @_;
	my %before = map { $_->{backup} => 1 } $self->good;

	$self->until_sql('SELECT true FROM haops.backup_server', 'it has reported');
	$self->sql("SELECT haops.backup_now('" . ($kind // 'full') . "')");
	return $self->{cluster}->until_true(sub { (grep { !$before{ $_->{backup} } } $self->good)[-1] }, 'it is taken',
		120);
}

sub until_received
{
	my ($self) = @_;
	my $lsn = $self->sql('SELECT pg_current_wal_flush_lsn()');

	$self->until_sql("SELECT write_lsn >= '$lsn' FROM pg_stat_replication WHERE application_name = 'haops_backup'
		AND pid IN (SELECT active_pid FROM pg_replication_slots WHERE slot_name = 'haops_backup')", 'all is received');
	return;
}

# A row in a segment that is whole afterwards. Returns the segment's name.
sub fill_segment
{
	my ($self) = @_;

	$self->sql('INSERT INTO t SELECT FROM generate_series(1, 100)');
	return $self->sql('SELECT pg_walfile_name(pg_switch_wal())');
}

# ---- The repository ----

sub run { my ($self, $name, @more) = @_; return $self->{cluster}->run('pg_haops', $name, '--dir', $self->{dir}, @more) }

sub catalog
{
	my ($self, @options) = @_;
	return eval { JSON::PP::decode_json(($self->run('backups', '--json', @options))[1]) } // {};
}

sub good { return grep { $_->{state} =~ /^(good|proven)$/ } @{ $_[0]->catalog->{backups} // [] } }

sub drill
{
	my ($self, @options) = @_;
	my (undef, $out, $err) = $self->run('drill', '--json', @options);

	return eval { JSON::PP::decode_json($out) } // { verdict => 'none', reason => $err };
}

# The answer of a stopped server; its directory is removed.
sub ask_copy
{
	my ($self, $data, $query) = @_;
	my $out = '';

	IPC::Run::run([ 'postgres', '--single', '-D', $data, '-c', 'shared_preload_libraries=', '-c', 'fsync=off',
		'postgres' ],
		'<', \"$query\n", '>', \$out, '2>&1');
	File::Path::remove_tree($data, "$data.tablespaces");
	return $out =~ /= "(.*)"\s+\(typeid/ ? $1 : "no answer: $out";
}

# The answer of a restore to that target, or all that was said when there is none.
sub ask_at
{
	my ($self, $target, $query, @options) = @_;
	my $data = $self->{cluster}->dir . '/restored';
	my ($status, undef, $err) = $self->run('restore', '--to', $target, '--data', $data, @options);

	$self->{said} = $err;
	return $status == 0 ? $self->ask_copy($data, $query) : "refused: $err";
}

sub flip_byte
{
	my ($path, $offset) = @_;

	open(my $file, '+<:raw', $path) or croak "$path: $!";
	sysseek($file, $offset, 0) && sysread($file, my $byte, 1) or croak "$path has no byte $offset";
	sysseek($file, $offset, 0);
	syswrite($file, $byte ^ "\x04");
	return;
}

# The blocks of commands below a heading of docs/backup.md or its reference, with the examples' words replaced.
sub runbook
{
	my ($heading, @replace) = @_;
	my $root = File::Basename::dirname(__FILE__) . '/../..';
	my $pages = read_file("$root/docs/backup.md") . read_file("$root/docs/reference/backup.md");
	my ($part) = $pages =~ /^## \Q$heading\E\n(.*?)^## /ms or croak "no backup page has the section $heading";
	my %by = @replace;
	my $words = join('|', map { quotemeta } sort { length $b <=> length $a } keys %by);

	return map { s/($words)/$by{$1}/gr } $part =~ /^```sh\n(.*?)^```/msg;
}

# ---- A client that writes a row every 5 ms to whoever leads; writer.log has "id|time" of each that is acknowledged
# ----

sub start_writer
{
	my ($self, $conninfo) = @_;
	my $cluster = $self->{cluster};

	$conninfo //= sprintf('host=%s port=%s dbname=postgres target_session_attrs=read-write',
		join(',', map { $cluster->dir } $cluster->names),
			join(',', map { $cluster->node($_)->{port} } $cluster->names));
	write_file($cluster->dir . '/writer.sql',
		'INSERT INTO t DEFAULT VALUES RETURNING id, extract(epoch FROM at) \watch 0.005');
	$self->{writer} = $cluster->spawn('writer', 'bash', '-c',
		'while :; do psql -XAtq -d "$0" -f "$1" 2>/dev/null; read -t 0.05 <> <(:); done', $conninfo,
		$cluster->dir . '/writer.sql');
	return;
}

sub stop_writer
{
	my ($self) = @_;
	my $pid = delete $self->{writer} or return;

	kill 'KILL', -$pid;
	waitpid $pid, 0;
	return;
}

sub end
{
	my ($self) = @_;

	return if $self->{maker} != $$;
	$self->stop_writer;
	eval { $self->stop };
	return;
}

END { my $status = $?; $_->end for @alive; $? = $status }

1;
