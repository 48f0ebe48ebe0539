// Package pages describes the programs whose command line is no table of options: the servers, which take every
// directive of their configuration, and the tools that look through files. Its test writes the files of dist/man and
// dist/completions for all programs.
package pages

import (
	"strings"

	"valkey/cli/manual"
	"valkey/configs"
)

// version is an option that all have.
var version = manual.Term{Names: []string{"--version", "-v"}, Text: "Print the version."}

var help = manual.Term{Names: []string{"--help", "-h"}, Text: "Print this help."}

// Server is valkey-server.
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
		See:      []string{"valkey-cli", "valkey-sentinel", "valkey-check-rdb", "valkey-check-aof"},
	}
}

// directives are those of the data server, under their topics.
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

// Sentinel is valkey-sentinel.
func Sentinel() manual.Page {
	s := manual.Section{Title: "Configuration", Text: "These lines configure the sentinel. The directives for ports, " +
		"addresses, the log, TLS and ACL users are those of valkey-server."}
	for _, d := range configs.SentinelDirectives() {
		if !d.State {
			s.Terms = append(s.Terms, manual.Term{Names: []string{"sentinel " + d.Name}, Value: d.Form, Text: d.Doc})
		}
	}
	return manual.Page{
		Name: "valkey-sentinel", Alias: "redis-sentinel", Summary: "watch primaries and replace those that fail",
		Usage: []string{"/path/to/sentinel.conf [--DIRECTIVE VALUE...]..."},
		About: "Watches primaries and their replicas. When the sentinels agree that a primary is down, they promote a " +
			"replica. Each sentinel keeps its state in its configuration file, which must be writable.",
		Options:  []manual.Section{{Title: "Options", Terms: []manual.Term{help, version}}},
		Examples: []string{"/etc/valkey/sentinel.conf"},
		Sections: []manual.Section{s},
		See:      []string{"valkey-server", "valkey-cli"},
	}
}

// CheckAOF is valkey-check-aof.
func CheckAOF() manual.Page {
	return manual.Page{
		Name: "valkey-check-aof", Alias: "redis-check-aof", Summary: "check and repair an append-only file",
		Usage: []string{"[--fix | --truncate-to-timestamp SECONDS] FILE"},
		About: "FILE is the manifest in appendonlydir, one of the files next to it, or a single file of an old version.",
		Options: []manual.Section{{Title: "Options", Terms: []manual.Term{
			{Names: []string{"--fix"}, Text: "Drop everything from the first damage on, after asking."},
			{Names: []string{"--truncate-to-timestamp"}, Value: "<seconds>", Text: "Remove everything written after this " +
				"Unix time. The file must contain timestamps."},
			help, version,
		}}},
		See: []string{"valkey-server", "valkey-check-rdb"},
	}
}

// CheckRDB is valkey-check-rdb.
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

// All are the pages of this package.
func All() []manual.Page { return []manual.Page{Server(), Sentinel(), CheckAOF(), CheckRDB()} }
