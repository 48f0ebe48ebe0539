package console

import (
	"strings"

	"valkey/cli/manual"
	"valkey/cli/sentinels"
	"valkey/cli/syntax"
	"valkey/cli/tasks"
)

// Page describes the program.
func Page() manual.Page {
	return manual.Page{
		Name: "valkey-cli", Alias: "redis-cli", Summary: "talk to a Valkey server",
		Usage: []string{
			"[OPTIONS] [COMMAND [ARGUMENT...]]", "--sentinel <host:port,...> [OPTIONS] TASK", "TASK --help",
		},
		About:   "Sends a command to a server and prints the reply. Without a command it starts an interactive session.",
		Options: append(table().Sections(), tasks.Sections()...),
		Examples: []string{
			"-u valkey://default@localhost:6379/0 get key",
			"-r 100 -i 1 info memory | grep used_memory_human:",
			"--scan --pattern 'user:*'",
			"--eval script.lua key1 key2 , arg1 arg2",
			"-x set picture < picture.png",
			"--sentinel host1:26379,host2:26379 --primary-name mymaster get key",
			"--sentinel host1:26379 topology -w",
			"--sentinel host1:26379 backup monday.rdb",
			"--sentinel host1:26379 rolling --exec 'ssh {host} systemctl restart valkey-server'",
		},
		Sections: []manual.Section{
			{Title: "Interactive mode", Text: "The arrow keys recall earlier lines, Ctrl-R searches them, Tab completes " +
				"commands, and hints show the arguments that may follow. A number before a command repeats it. A line that " +
				"begins with # is a comment. These commands are not sent to the server:", Terms: []manual.Term{
				{Names: []string{"help"}, Value: "[COMMAND|@GROUP]", Text: "Explain a command, or all commands of a group."},
				{Names: []string{"connect"}, Value: "HOST PORT", Text: "Connect to another server."},
				{Names: []string{":set hints", ":set nohints"}, Text: "Turn hints on or off."},
				{Names: []string{"clear"}, Text: "Clear the screen."},
				{Names: []string{"quit", "exit"}, Text: "Leave, like Ctrl-D."},
			}},
			{Title: "Exit status", Text: "0 if the server replied, otherwise 1. With -e, also 1 if the reply is an error. " +
				"A task exits with 0 when all its steps are done. upgrade-check exits with 2 if an upgrade changes " +
				"something, and with 1 if it could not check everything."},
			{Title: "Environment", Terms: []manual.Term{
				{Names: []string{"VALKEYCLI_AUTH", "REDISCLI_AUTH"}, Text: "Password, unless an option gives one."},
				{Names: []string{"VALKEYCLI_HOST", "VALKEYCLI_PORT", "VALKEYCLI_USER"}, Text: "Defaults of -h, -p and --user. " +
					"A URL in VALKEYCLI_PORT, as Kubernetes sets it, is ignored once an option names the server."},
				{Names: []string{"VALKEYCLI_SENTINEL_AUTH"}, Text: "Password of the sentinels, if it is not the servers'."},
				{Names: []string{"VALKEYCLI_NEW_AUTH", "VALKEYCLI_NEW_SENTINEL_AUTH"},
					Text: "New passwords of the servers and of the sentinels, for rotate-password."},
				{Names: []string{"VALKEYCLI_HISTFILE", "REDISCLI_HISTFILE"}, Text: "History file; /dev/null keeps no history."},
				{Names: []string{"VALKEYCLI_RCFILE", "REDISCLI_RCFILE"}, Text: "Preferences file."},
				{Names: []string{"VALKEYCLI_CLUSTER_YES", "REDISCLI_CLUSTER_YES"}, Text: "1 is the same as --cluster-yes."},
			}},
			{Title: "Files", Terms: []manual.Term{
				{Names: []string{"~/.valkeycli_history"}, Text: "History. Lines that may contain a password are left out."},
				{Names: []string{"~/.valkeyclirc"}, Text: "Preferences, one per line, such as \":set nohints\"."},
			}},
		},
		Words:       append(commandNames(), sentinels.Views()...),
		Subcommands: tasks.Pages(),
		See:         []string{"valkey-server", "valkey-sentinel", "valkey-benchmark"},
	}
}

// commandNames returns the names of all top-level commands, in lower case.
func commandNames() (names []string) {
	for _, c := range syntax.Offline() {
		if len(c.Words) == 1 {
			names = append(names, strings.ToLower(c.Words[0]))
		}
	}
	return names
}
