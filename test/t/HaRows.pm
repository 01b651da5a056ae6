# HaRows.pm: what the stories about files of rows share: psql on the leader, exports, lost commits, and writers.
#
#     my $rows = HaRows->new($cluster, $backup);
#     my $position = $rows->commit('DELETE FROM orders');
#     my ($list, $said) = $rows->load($rows->export($position));
package HaRows;

use strict;
use warnings;
use Carp;
use IPC::Run;

sub new
{
	my ($class, $cluster, $backup) = @_;

	return bless { cluster => $cluster, backup => $backup, database => 'postgres' }, $class;
}

sub use_database
{
	my ($self, $name) = @_;

	$self->{database} = $name;
	return;
}

sub connection
{
	my ($self) = @_;
	my $cluster = $self->{cluster};

	return ('-h', $cluster->dir, '-p', $cluster->node($cluster->likely_leader || $self->{backup}->leader)->{port});
}

# Returns standard output, standard error and the exit status.
sub psql
{
	my ($self, $input, @options) = @_;
	my ($out, $said) = ('', '');
	local $ENV{PGCLIENTENCODING} = $ENV{PGCLIENTENCODING} // 'UTF8';

	IPC::Run::run([ qw(psql -XAtq -d), $self->{database}, $self->connection, @options ],
		'<', \$input, '>', \$out, '2>', \$said);
	chomp $out;
	return ($out, $said, $? >> 8);
}

sub sql
{
	my ($self, $input) = @_;
	my ($out, $said, $status) = $self->psql($input, qw(-v ON_ERROR_STOP=1));

	croak $said if $status != 0;
	return $out;
}

sub load
{
	my ($self, $script, @options) = @_;
	my $file = $self->{cluster}->dir . '/load.sql';

	HaBackup::write_file($file, $script);
	return $self->psql('', '-f', $file, @options);
}

# ---- Undo ----

# Returns the lines of the list of commits, and the remarks.
sub list
{
	my ($self, @options) = @_;

	$self->{backup}->until_received;
	return ($self->{backup}->run('backups', '--commits', '2020-01-01 00:00', @options))[ 1, 2 ];
}

sub position_of
{
	my ($self, $xid) = @_;

	return (($self->list)[0] =~ /^\S+ \S+ +$xid .* (\S+)$/m)[0] // croak "transaction $xid is not listed";
}

# Commits the statements in one transaction, and returns its position.
sub commit
{
	my ($self, $statements) = @_;

	return $self->position_of($self->sql("BEGIN; $statements; SELECT txid_current(); COMMIT") =~ /(\d+)$/);
}

sub export
{
	my ($self, @options) = @_;
	my ($status, $sql, $said) = $self->{backup}->run('restore', '--undo', @options);

	croak $said if $status != 0;
	return $sql;
}

# Returns the error and its hint, or an empty text if the command has printed any SQL.
sub refusal
{
	my ($self, @options) = @_;
	my ($status, $sql, $said) = $self->{backup}->run('restore', '--undo', @options);

	return '' if $status == 0 || $sql =~ /^[^-]/m;
	return $said =~ s/\A.*?(?=error:)//sr;
}

# ---- Lost commits ----

# Runs the code while no standby gets the leader's WAL, and lets another member take over. Returns the old leader.
sub lose
{
	my ($self, $code) = @_;
	my ($cluster, $backup) = @$self{qw(cluster backup)};
	my $old = $backup->leader;

	$backup->until_sql('SELECT bool_and(write_lsn = pg_current_wal_lsn()) FROM pg_stat_replication', 'replicated');
	kill 'STOP', split /\n/, $backup->sql('SELECT pid FROM pg_stat_replication');
	$code->();
	$cluster->power_off($old);
	$cluster->until_writable;
	return $old;
}

# ---- Writers ----

sub pgbench
{
	my ($self, $script, @options) = @_;
	my $file = $self->{cluster}->dir . '/writers.sql';

	HaBackup::write_file($file, $script);
	return ('pgbench', '-n', '-f', $file, $self->connection, @options, $self->{database});
}

# Runs the code while four clients repeat the script. Returns the errors that the clients have got meanwhile.
sub beside_writers
{
	my ($self, $script, $code) = @_;
	my $said = '';
	local $ENV{PGAPPNAME} = 'writers';
	my $writers = IPC::Run::start([ $self->pgbench($script, qw(-c 4 -T 300 --verbose-errors)) ], '>', \$said, '2>&1');
	my $active = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'writers'";

	delete $ENV{PGAPPNAME};
	$self->{cluster}->until_true(sub { $self->sql($active) == 4 }, 'the writers run');
	$code->();
	my $survivors = $self->sql($active);
	$writers->kill_kill;
	$self->{cluster}->until_true(sub { $self->sql($active) == 0 }, 'the writers have ended');
	return join "\n", $said =~ /^.*error.*$/mgi, $survivors == 4 ? () : "only $survivors writers were left";
}

1;
