package tasks

import (
	"slices"
	"strings"

	"valkey/cli/manual"
	"valkey/cli/subcommands"
)

// taskSet is the tasks that may follow one option of valkey-cli, with their syntax.
type taskSet struct {
	subcommands.Program[settings]
	tasks []task
}

var (
	withSentinel = newTaskSet("--sentinel <host:port,...>", all)
	withCluster  = newTaskSet("--cluster", ofClusters)
)

func newTaskSet(option string, tasks []task) taskSet {
	s := taskSet{subcommands.Program[settings]{Name: "valkey-cli " + option, Options: table()}, tasks}
	for _, t := range tasks {
		s.Commands = append(s.Commands, subcommands.Command{
			Name: t.name, Arguments: t.arguments, Options: strings.Fields("--dry-run --timeout " + t.options), Text: t.text,
		})
	}
	return s
}

func (s taskSet) run(words []string, shell Shell) error {
	set := settings{timeout: timeoutDefault, maxStall: stallDefault}
	call, err := s.Parse(&set, words, shell.Out)
	if call == nil {
		return err
	}
	return s.tasks[call.Index].carryOut(set, call.Args, shell)
}

// Run runs the task that IsTask has recognized. The first signal makes it clean up and stop; a second one ends it at
// once.
func Run(words []string, shell Shell) error { return withSentinel.run(foldName(words), shell) }

// Sections returns the descriptions of the tasks and their options, for --help and the manual.
func Sections() []manual.Section {
	list := manual.Section{Title: "Tasks, with --sentinel", Terms: withSentinel.Terms("")}
	return append([]manual.Section{list}, table().Sections()...)
}

// Pages describes each task, for the shells' completion.
func Pages() []manual.Page { return withSentinel.Pages() }

// foldName lets configure match in any letter case. The other names must be in lower case, since some are also server
// commands.
func foldName(words []string) []string {
	if len(words) > 0 && strings.EqualFold(words[0], "configure") {
		return append([]string{"configure"}, words[1:]...)
	}
	return words
}

// find returns the name of the task that words begin with, and the remaining words. Failing that, it returns the name
// of a group of tasks that is no server command, or "".
func find(words []string) (name string, rest []string) {
	if i, rest := withSentinel.Find(foldName(words)); i >= 0 {
		return all[i].name, rest
	}
	if len(words) > 0 && (words[0] == "shard" || words[0] == "set-aside") {
		return words[0], words[1:]
	}
	return "", nil
}

func asksForHelp(rest []string) bool { return slices.Equal(rest, []string{"--help"}) }

// IsTask tells whether the words of a command line are a task. RESTORE and CONFIG SET are commands of the server too,
// and remain so with more arguments than the task takes.
func IsTask(words []string) bool {
	name, rest := find(words)
	switch name {
	case "restore": // The server command is RESTORE key ttl value.
		return len(rest) < 3 || strings.Trim(rest[1], "0123456789") != "" || withSentinel.AwaitsValue(rest[0])
	case "config set": // No directive's name begins with "--".
		return asksForHelp(rest) || len(rest) == 2 ||
			len(rest) > 2 && (subcommands.IsOption(rest[0]) || subcommands.IsOption(rest[2]))
	}
	return name != ""
}

// NeedsNoSentinel tells whether the words of a command line ask for a task's help, or are a task that also works on a
// single server.
func NeedsNoSentinel(words []string) bool {
	selects := func(word string) bool {
		name, _, _ := strings.Cut(word, "=")
		return name == "--keys" || name == "--database" || name == "--slots" || name == "--set-aside"
	}
	name, rest := find(words)
	return asksForHelp(rest) || strings.HasPrefix(name, "set-aside") ||
		name == "restore" && IsTask(words) && slices.ContainsFunc(rest, selects)
}

// Caution returns a warning if words look like a task but will be sent as a plain command, and "" otherwise. fleet is
// whether --sentinel was given.
func Caution(words []string, fleet bool) string {
	switch name, rest := find(words); {
	case name != "config set" && !fleet && IsTask(words):
		return "Note: the task " + name + " needs --sentinel. Without it, the word goes to the server as a command."
	case name == "config set" && fleet && len(rest) > 2:
		return "Note: this reaches the primary alone, and no file. The task configure NAME VALUE reaches all servers."
	}
	return ""
}
