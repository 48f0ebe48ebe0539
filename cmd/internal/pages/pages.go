// Package pages holds the help and manual pages of the programs that have no option table to generate them from: the
// servers, which accept every configuration directive, and the file checkers. Its test generates dist/man and
// dist/completions for all programs.
package pages

import (
	"slices"
	"strings"

	"valkey/cli/manual"
	"valkey/configs"
)

// version is the --version option, which all programs have.
var version = manual.Term{Names: []string{"--version", "-v"}, Text: "Print the version."}

var help = manual.Term{Names: []string{"--help", "-h"}, Text: "Print this help."}

// Server returns the manual page of valkey-server.
func Server() manual.Page {
	return manual.Page{
		Name: "valkey-server", Alias: "redis-server", Summary: "an in-memory data store",
		Usage: []string{"[/path/to/valkey.conf] [-] [--DIRECTIVE VALUE...]...", "/path/to/sentinel.conf --sentinel",
			"setup [--help | --undo]"},
		About: "Runs in the foreground until it is shut down. Directives on the command line override the " +
			"configuration file; a lone - reads more configuration from standard input.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{
			help, version,
			{Names: []string{"setup"}, Text: "Install the server as a systemd service without a package: creates a user, " +
				"directories, a configuration and a unit. Asks for what its options do not set. Needs root."},
		}}},
		Examples: []string{
			"--port 7777 --replicaof 127.0.0.1 8888",
			"/etc/valkey/valkey.conf --loglevel verbose",
		},
		Sections: directives(),
		See:      []string{"valkey-cli", "valkey-sentinel", configs.HostProgram, "valkey-check-rdb", "valkey-check-aof"},
	}
}

// ServerModules returns the manual page of valkey-server-modules.
func ServerModules() manual.Page {
	return manual.Page{
		Name: configs.HostProgram, Summary: "valkey-server, able to load modules from shared libraries",
		Usage: []string{"[/path/to/valkey.conf] [-] [--DIRECTIVE VALUE...]..."},
		About: "It is the same server with the same directives, linked with the C library. When a loadmodule line names " +
			"a library, valkey-server runs this program in its place; it looks for it in its own folder, then on PATH. " +
			"Start it yourself only to use MODULE LOAD without such a line.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{help, version}}},
		Examples: []string{
			"--loadmodule /usr/lib/valkey/example.so",
			"/etc/valkey/valkey.conf --enable-module-command local",
		},
		See: []string{"valkey-server"},
	}
}

// directives returns the data server's directives, in one section per topic.
func directives() (all []manual.Section) {
	for _, d := range configs.Directives() {
		if d.Has(configs.Hidden) {
			continue
		}
		if len(all) == 0 || all[len(all)-1].Title != d.Topic {
			all = append(all, manual.Section{Title: d.Topic})
		}
		text := d.Doc
		if value := d.Default(); value != "" {
			text += " The default is " + strings.TrimRight(strings.ReplaceAll(value, "\n", " "), " ") + "."
		}
		s := &all[len(all)-1]
		s.Terms = append(s.Terms, manual.Term{Names: []string{"--" + d.Name}, Value: "VALUE", Text: text})
	}
	return all
}

// Sentinel returns the manual page of valkey-sentinel.
func Sentinel() manual.Page {
	s := manual.Section{Title: "Configuration", Text: "These lines configure the sentinel. The directives for ports, " +
		"addresses, the log, TLS and ACL users are those of valkey-server."}
	for _, d := range configs.SentinelDirectives() {
		if !d.State {
			s.Terms = append(s.Terms, manual.Term{Names: []string{"sentinel " + d.Name}, Value: d.Form, Text: d.Doc})
		}
	}
	http := slices.DeleteFunc(directives(), func(s manual.Section) bool { return s.Title != "HTTP" })
	return manual.Page{
		Name: "valkey-sentinel", Alias: "redis-sentinel", Summary: "watch primaries and replace those that fail",
		Usage: []string{"/path/to/sentinel.conf [--DIRECTIVE VALUE...]...",
			"front --sentinels HOST:PORT,... --name NAME --port PORT [OPTION...]",
			"front reload --reload-socket PATH OPTION..."},
		About: "Watches primaries and their replicas. When the sentinels agree that a primary is down, they promote a " +
			"replica. Each sentinel keeps its state in its configuration file, which must be writable.\n\n" +
			"With front it is no sentinel, but a fixed port for clients that know no Sentinel. It forwards their " +
			"connections to the current primary, and closes them at a failover. It reads the sentinels' password from " +
			FrontPassword + ".\n\n" +
			"SIGUSR2 reloads a front port: the program that is now on disk takes the new connections, and the former " +
			"process serves its own until they end. The command front reload does the same with its own options and " +
			"environment, and waits for the outcome. Former processes take over its sentinels, login and certificates, " +
			"and drain if it changes another option.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{help, version}}, frontOptions()},
		Examples: []string{
			"/etc/valkey/sentinel.conf",
			"front --sentinels 10.0.0.1,10.0.0.2,10.0.0.3 --name mymaster --port 6400",
		},
		Sections: append([]manual.Section{s}, http...),
		See:      []string{"valkey-server", "valkey-cli"},
	}
}

// FrontPassword names the environment variable from which the front port reads the sentinels' password. A command-line
// option would be visible to every user.
const FrontPassword = "VALKEY_FRONT_SENTINEL_AUTH"

// FrontWaiters names the environment variable with the default of --wait-out-outages. Unlike a new option, it costs a
// reload no client, and an earlier release ignores it.
const FrontWaiters = "VALKEY_FRONT_WAIT_OUT_OUTAGES"

func frontOptions() manual.Section {
	option := func(name, value, text string) manual.Term {
		return manual.Term{Names: []string{name}, Value: value, Text: text}
	}
	return manual.Section{Title: "Options of front", Terms: []manual.Term{
		option("--sentinels", "<list>", "The sentinels, as host:port with commas between; the port defaults to 26379. "+
			"The rest of their group is learned, and kept in $STATE_DIRECTORY or ~/.local/state/valkey-front."),
		option("--name", "<name>", "The name under which they monitor the primary."),
		option("--port", "<port>", "The port for clients."),
		option("--bind", "<list>", "The IP addresses to listen on, with commas between (127.0.0.1)."),
		option("--unixsocket", "<path>", "A Unix socket for clients, beside the port or instead of it. Its clients use "+
			"no TLS; with --tls, the front port encrypts their traffic to the servers."),
		option("--unixsocketperm", "<mode>", "Its permission bits, in octal; 0 leaves them to the umask."),
		option("--wait-milliseconds", "<ms>", "How long a client waits for a primary before it gets an error (5000). "+
			"By default it follows the sentinels' recover-within-milliseconds, if they have one. "+
			"In strict mode a kept session by default outlasts down-after-milliseconds."),
		option("--wait-out-outages", "<who>", "Which clients keep waiting beyond that time while the front port has no "+
			"way to a primary: local, all or none (local). The others are closed, so that they can try another front "+
			"port. "+FrontWaiters+" sets the default."),
		option("--linger-milliseconds", "<ms>", "Deliver the requests of every client that has left, even late, until "+
			"the connection to the primary has been silent for this long. TCP can stay silent for over twice as long as an "+
			"outage lasts. A short time drops more requests than the default."),
		option("--prefer-learned", "", "At a start, ask the learned sentinels at once, and stay with their fleet even if "+
			"--sentinels leads to another."),
		option("--maxclients", "<n>", "Maximum number of clients, waiting ones included (10000)."),
		option("--max-links", "<n>", "Over how many links the kept sessions of one link may be spread if it keeps failing "+
			"(16). Raise it if a filter drops the packets of several clients at a time."),
		option("--io-threads", "<n>", "Number of threads that forward, also for kept sessions (1)."),
		option("--keep-sessions", "", "Carry the clients' sessions to the next primary, instead of closing them."),
		option("--cluster", "", "Serve the strict cluster that --name is a shard of, with a port for each shard from "+
			"--port up. It needs --keep-sessions."),
		option("--announce-host", "<host>", "The host at which clients find those ports; by default the address that "+
			"they have connected to."),
		option("--announce-replica", "", "Show each shard's port as its own replica too, which phpredis before 6.3 needs."),
		option("--drain-milliseconds", "<ms>", "On SIGTERM or SIGINT, end each connection between two requests, "+
			"spread over this time. A second signal stops at once."),
		option("--reload-socket", "<path>", "The Unix socket by which front reload reaches the running front port."),
		option("--http-port", "<port>", "Serve /health, /ready, /accepting, /following and /metrics on this port."),
		option("--http-bind", "<list>", "Its IP addresses (127.0.0.1). Beyond loopback, /metrics needs the bearer token "+
			"that is in "+FrontToken+"."),
		option("--sentinel-user", "<user>", "The ACL user for the sentinels."),
		option("--tls", "", "Use TLS towards the sentinels. The clients' own TLS passes through with or without it, "+
			"except with --keep-sessions: then clients and servers use TLS too, with the same files."),
		option("--cacert", "<file>", "The authority that signed the sentinels' certificates; by default the system's."),
		option("--cert", "<file>", "The certificate to show to the sentinels."),
		option("--key", "<file>", "Its private key."),
	}}
}

// CheckAOF returns the manual page of valkey-check-aof.
func CheckAOF() manual.Page {
	return manual.Page{
		Name: "valkey-check-aof", Alias: "redis-check-aof", Summary: "check and repair an append-only file",
		Usage: []string{
			"[--fix | --truncate-to-timestamp SECONDS] FILE", "--list FOLDER",
			"--dump DUMP (--at TIME | --before-flush last|ID|N) FOLDER", "--dump DUMP --salvage FOLDER|FILE...",
		},
		About: "FILE is the manifest in appendonlydir, one of the files next to it, or a single file of an old version. " +
			"FOLDER is appendonlydir or its manifest. --list and --dump change nothing there, and a server may be using it.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{
			{Names: []string{"--fix"}, Text: "Drop everything from the first damage on, after asking."},
			{Names: []string{"--truncate-to-timestamp"}, Value: "<seconds>", Text: "Remove everything written after this " +
				"Unix time. The file must contain timestamps."},
			{Names: []string{"--list"}, Text: "List the times that can be gone back to, and every FLUSHALL and FLUSHDB."},
			{Names: []string{"--dump"}, Value: "<file>", Text: "Write an earlier state of the data as an RDB file."},
			{Names: []string{"--at"}, Value: "<time>", Text: "The state at the end of this second, such as " +
				"'2026-12-27 14:30:00', '14:30 UTC' or '10 minutes ago'. It needs aof-timestamp-enabled yes."},
			{Names: []string{"--before-flush"}, Value: "<last|id|n>", Text: "The state just before the last flush, or " +
				"the one with this ID in --list, or the nth oldest that the files still have."},
			{Names: []string{"--keys"}, Value: "<glob>", Text: "With --at or --before-flush: only the keys that match, which " +
				"usually takes less time and memory."},
			{Names: []string{"--rename-command"}, Value: "<old=new>", Text: "With --list or --dump: the server has renamed " +
				"this command, as in FLUSHALL=wipe. Repeat it for each."},
			{Names: []string{"--salvage"}, Text: "All that can be read, also behind damage. It also takes an item of the " +
				"folder set-aside, and a dump followed by files whose commands are to be repeated on it. An item with only the " +
				"last writes gives their keys the values that they had."},
			help, version,
		}}},
		See: []string{"valkey-server", "valkey-check-rdb"},
	}
}

// CheckRDB returns the manual page of valkey-check-rdb.
func CheckRDB() manual.Page {
	return manual.Page{
		Name: "valkey-check-rdb", Alias: "redis-check-rdb", Summary: "check an RDB file",
		Usage: []string{"FILE [--stats] [--format table|info|csv] [--output FILE]"},
		About: "Reads every value of the file and reports whether it is valid.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{
			{Names: []string{"--stats"}, Text: "Print the number and the sizes of keys of each type."},
			{Names: []string{"--format"}, Value: "<table|info|csv>", Text: "Format of the statistics (table)."},
			{Names: []string{"--output"}, Value: "<file>", Text: "Write the statistics to a file."},
			help, version,
		}}},
		See: []string{"valkey-server", "valkey-check-aof"},
	}
}

// All returns all pages of this package.
func All() []manual.Page {
	return []manual.Page{Server(), ServerModules(), Sentinel(), CheckAOF(), CheckRDB()}
}

// FrontToken names the environment variable that holds the bearer token for the front port's HTTP endpoints.
const FrontToken = "VALKEY_FRONT_HTTP_TOKEN"
