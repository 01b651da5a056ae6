#
# Programs.pm: Debian's Redmine and npm's pg-boss as clients of a Shop, with their data. Neither is changed.
#
package Programs;

use strict;
use warnings;
use HaBackup;
use HTTP::Tiny;

use constant { ISSUES => 100000, PROJECTS => 50, API_KEY => 'a' x 40 };

my $place = "$ENV{TMPDIR}/programs";
my $dump = "$place/schema.sql";

# Debian's files belong to root, so Redmine runs from a copy with an instance of its own.
sub install
{
	my $instance = "$place/redmine/instances/default";

	mkdir $place;
	system('sh', '-ec', <<~'END', $place, $instance) == 0 or die "bench: could not copy Redmine or fetch pg-boss\n";
		cp -r /usr/share/redmine "$0"
		rm "$0/redmine/instances" "$0/redmine/config/database.yml" "$0/redmine/Gemfile.lock"
		sed -i "s|/usr/share/redmine|$0/redmine|" "$0/redmine/Gemfile"
		echo 'gem "webrick"' >"$0/redmine/Gemfile.local"
		mkdir -p "$1/config" "$1/files" "$1/log" "$1/tmp"
		HOME=$0 npm install --silent --ignore-scripts --prefix "$0" pg-boss@12
		END
	HaBackup::write_file($_, "production:\n  adapter: postgresql\n")
	  for "$instance/config/database.yml", "$place/redmine/config/database.yml";
	HaBackup::write_file("$instance/config/secret_key.txt", 'bench' x 16);
	HaBackup::write_file("$place/redmine/config/additional_environment.rb", "config.log_level = :error\n");
	return;
}

sub rails
{
	my ($shop, $user, @arguments) = @_;

	return ('env', '-C', "$place/redmine", "HOME=$place", 'RAILS_ENV=production', 'REDMINE_LANG=en',
		'PGHOST=' . join(',', map { $shop->dir } $shop->names),
		'PGPORT=' . join(',', map { $shop->node($_)->{port} } $shop->names), 'PGTARGETSESSIONATTRS=read-write',
		'PGDATABASE=shop', "PGUSER=$user", qw(ruby bin/rails), @arguments);
}

sub migration
{
	my ($shop, $step) = @_;
	return rails($shop, 'deploy', 'runner', "ActiveRecord::Migration.$step");
}

sub has_schema { return -e $dump }

# Redmine creates its own schema once. Every later shop gets a dump of it.
sub load_redmine
{
	my ($shop) = @_;
	my $owner = $shop->conninfo(name => 'migrate', user => 'deploy');

	$shop->deploy('ALTER DEFAULT PRIVILEGES GRANT USAGE ON SEQUENCES TO app', 'GRANT CREATE ON DATABASE shop TO app');
	if (has_schema())
	{
		$shop->run_ok(qw(psql -Xq -v ON_ERROR_STOP=1 -f), $dump, $owner);
	}
	else
	{
		$shop->run_ok(rails($shop, 'deploy', $_)) for qw(db:migrate redmine:load_default_data);
		$shop->run_ok(qw(pg_dump --no-privileges -T customer -f), "$dump.new", $owner);
		rename("$dump.new", $dump) or die "bench: $dump: $!\n";
	}
	$shop->run_ok(qw(psql -Xq -v ON_ERROR_STOP=1 -f bench/clients/redmine.sql), '-vissues=' . ISSUES,
		'-vprojects=' . PROJECTS, '-vkey=' . API_KEY, $owner);
	return;
}

# Returns a function that sends a request, with a POST if it has a body, and returns whether that has succeeded.
sub start_redmine
{
	my ($shop, @environment) = @_;
	my $port = HaOps::free_port();
	my $ask = sub {
		my ($path, $body) = @_;

		return HTTP::Tiny->new(no_proxy => '127.0.0.1')->request($body ? 'POST' : 'GET', "http://127.0.0.1:$port$path",
			{ content => $body // '',
				headers => { 'X-Redmine-API-Key' => API_KEY, 'Content-Type' => 'application/json' } })->{success};
	};

	$shop->{clients}{ $shop->spawn('redmine', 'env', @environment,
		rails($shop, qw(app server -u webrick -b 127.0.0.1 -p), $port, '--pid', $shop->dir . '/redmine.pid')) } = 1;
	$shop->until_true(sub { $ask->('/issues/1.json') }, 'Redmine answers', 60);
	return $ask;
}

sub upto { return 1 + int rand $_[0] }
sub show_issue { return '/issues/' . upto(ISSUES) . '.json?include=journals' }
sub list_issues { return '/projects/p' . upto(PROJECTS) . '/issues.json?limit=' . upto($_[0]) }
sub log_time { return ('/time_entries.json', '{"time_entry": {"issue_id": ' . upto(ISSUES) . ', "hours": 1}}') }

# The arguments are those of clients/queue.js. node-postgres knows one server, so a new leader needs a new process.
sub start_queue
{
	my ($shop, $node, @arguments) = @_;
	my $pid = $shop->spawn('queue', 'env', "NODE_PATH=$place/node_modules", 'PGHOST=' . $shop->dir,
		'PGPORT=' . $shop->node($node)->{port}, qw(PGUSER=app PGDATABASE=shop node bench/clients/queue.js), @arguments);

	$shop->{clients}{$pid} = 1;
	return $pid;
}

1;
