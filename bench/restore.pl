#
# restore.pl: what bench/restore measures. The two restores take turns, from the same stanza and to the same time.
#
use strict;
use warnings;
use Getopt::Long;
use HaBackup;
use IO::Socket::INET;
use Time::HiRes qw(time);

my ($mb, $files, $rounds, $async, $json) = (500, 60, 3);
GetOptions('mb=i' => \$mb, 'files=i' => \$files, 'rounds=i' => \$rounds, async => \$async, json => \$json) or exit 2;
die "usage: see bench/restore\n" if @ARGV || $mb < 15 || $files < 2 || $rounds < 1;

my $cluster = HaOps->new(nodes => 1, options => <<'CONF');
max_wal_size = 4GB
archive_mode = on
archive_command = 'test ! -e ../archiving || pgbackrest --config=$PWD.conf --stanza=s archive-push %p'
CONF
my $backup = HaBackup->new($cluster);
my ($dir, $port, $s3_port) = ($cluster->dir, $cluster->node('n1')->{port}, HaOps::free_port());
my @pgbackrest = ('pgbackrest', "--config=$dir/n1.conf", '--stanza=s');
my $scale = int($mb / 15);
my $question = 'SELECT sum(abalance) FROM pgbench_accounts';
my ($target, $answer, $updates, %samples, %result);

sub median { my @sorted = sort { $a <=> $b } @_; return ($sorted[ $#sorted / 2 ] + $sorted[ @sorted / 2 ]) / 2 }
sub round { return 0 + sprintf('%.3f', $_[0]) }
sub segment_of { return 0 + $backup->sql("SELECT floor((($_[0]) - '0/0'::pg_lsn) / 16777216)") }

# The S3 server logs each request, so neither tool counts its own fetches.
sub fetches { return scalar(() = $cluster->log_of('s3') =~ m{GET OBJECT.*/archive/.*/[0-9A-F]{24}-}g) }

sub start_storage
{
	File::Path::make_path("$dir/s3/bucket");
	$cluster->run_ok(qw(openssl req -x509 -nodes -subj /CN=localhost -addext subjectAltName=DNS:localhost -keyout),
		"$dir/s3.key", '-out', "$dir/s3.crt");
	$cluster->spawn('s3', qw(setpriv --pdeathsig KILL rclone serve s3 -vv --config /dev/null --etag-hash=),
		'--auth-key=bench-id,bench-secret', "--addr=127.0.0.1:$s3_port", "--cert=$dir/s3.crt", "--key=$dir/s3.key",
		"--cache-dir=$dir/s3.cache", "$dir/s3");
	$cluster->until_true(sub { IO::Socket::INET->new("127.0.0.1:$s3_port") }, 'the storage listens', 60);
	HaBackup::write_file("$dir/n1.conf", <<"CONF" . ($async ? "[global:archive-get]\narchive-async=y\n" : ''));
[global]
repo1-type=s3
repo1-path=/backups
repo1-s3-endpoint=localhost:$s3_port
repo1-s3-uri-style=path
repo1-s3-bucket=bucket
repo1-s3-region=us-east-1
repo1-s3-key=bench-id
repo1-s3-key-secret=bench-secret
repo1-storage-ca-file=$dir/s3.crt
repo1-cipher-type=aes-256-cbc
repo1-cipher-pass=passphrase
repo1-retention-full=3
repo1-bundle=y
compress-type=zst
process-max=2
start-fast=y
log-level-file=off
lock-path=$dir/lock
spool-path=$dir/spool
[s]
pg1-path=$dir/n1
pg1-port=$port
pg1-socket-path=$dir
CONF
	return;
}

# The updates wait for the archiver, which keeps up on an ordinary server too.
sub write_until
{
	my ($segment) = @_;

	while (segment_of('pg_current_wal_lsn()') < $segment)
	{
		my $first = $updates++ * 25_000 % ($scale * 100_000);

		$backup->sql("UPDATE pgbench_accounts SET abalance = abalance + 1
			WHERE aid > $first AND aid <= $first + 25000");
		$cluster->until_true(
			sub { $backup->sql(q{SELECT count(*) FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'}) <= 1 },
			'the archiver keeps up', 120);
	}
	return;
}

sub fill_stanza
{
	$cluster->run_ok('pgbench', '-h', $dir, '-p', $port, qw(-i -q -I dtGvp -s), $scale, 'postgres');
	$result{size_bytes} = 0 + $backup->sql('SELECT sum(pg_database_size(oid)) FROM pg_database');
	$cluster->run_ok(@pgbackrest, 'stanza-create');
	HaBackup::write_file("$dir/archiving", '');
	$cluster->run_ok(@pgbackrest, qw(--type=full --archive-timeout=15 backup));
	my $first = segment_of('SELECT redo_lsn FROM pg_control_checkpoint()');

	write_until($first + int($files / 2) - 1);
	($target, $answer) = ($backup->now, $backup->sql($question));
	$result{replayed_files} = segment_of('pg_current_wal_lsn()') - $first + 1;
	write_until($first + $files);
	$result{archived_files} = $files;
	$cluster->stop('n1');

	# A backup server's directory is already set up when a restore is needed.
	$cluster->run_ok(qw(pg_haops backups --stanza s --dir), $backup->dir, '--pgbackrest-config', "$dir/n1.conf");
	return;
}

# Each restore ends with a server that has been promoted and stopped.
my %restore = (
	ours => sub {
		my ($status, undef, $said) = $backup->run('restore', '--to', $target, '--data', "$dir/copy");

		die "the restore failed: $said" if $status != 0;
		print STDERR $said;
	},
	pgbackrest => sub {
		$cluster->run_ok(@pgbackrest, "--pg1-path=$dir/copy", '--type=time', "--target=$target",
			qw(--target-action=promote --archive-mode=off restore));
		my $pid = $cluster->spawn('copy', 'postgres', '-D', "$dir/copy", '-p', $port,
			map { ('-c', $_) } 'shared_preload_libraries=', 'hot_standby=off');

		$cluster->until_true(
			sub {
				die "the recovery failed:\n" . $cluster->log_of('copy') if !$cluster->lives($pid);
				return (eval { HaBackup::read_file("$dir/copy/postmaster.pid") } // '') =~ /^ready/m;
			},
			'the copy is open');
		kill 'INT', $pid;
		waitpid $pid, 0;
	});

sub measure
{
	my ($name) = @_;

	$cluster->run_ok('sync');
	my ($began, $before) = (time, fetches());

	$restore{$name}->();
	push @{ $samples{"restore_${name}_s"} }, time - $began;
	push @{ $samples{"fetches_$name"} }, fetches() - $before;
	printf STDERR "%s: %.1f s, %d fetches\n", $name, map { $samples{$_}[-1] } "restore_${name}_s", "fetches_$name";
	my $found = $backup->ask_copy("$dir/copy", $question);

	die "$name restored the sum $found instead of $answer\n" if $found ne $answer;
	return;
}

start_storage();
fill_stanza();
for my $round (1 .. $rounds)
{
	measure($_) for $round % 2 ? qw(ours pgbackrest) : qw(pgbackrest ours);
}
$result{$_} = round(median(@{ $samples{$_} })) for keys %samples;
die "the log of the S3 server shows too few fetches\n" if $result{fetches_pgbackrest} < $result{replayed_files};
$result{fetches_per_file} = round($result{fetches_ours} / $result{replayed_files});
$result{restore_ratio} = round($result{restore_ours_s} / $result{restore_pgbackrest_s});
print $json ? JSON::PP->new->canonical->encode(\%result) . "\n" : map { "$_ $result{$_}\n" } sort keys %result;
