package clusters

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
)

// Shell holds the streams, connection settings and callbacks that valkey-cli provides to Run.
type Shell struct {
	Out  io.Writer
	Errs io.Writer
	// In supplies the answers to prompts.
	In io.Reader
	// Terminal reports that Out is a terminal, so messages may be coloured.
	Terminal bool
	Target   client.Target
	// Save writes a server's RDB dump to file. If stale is set, it accepts a replica that has lost its primary. It gives
	// up on a server that is silent for SilenceMax.
	Save func(t client.Target, file string, stale bool) error
	// AskPassword prompts for a password without echoing it.
	AskPassword func(question string) (string, error)
}

// manager holds the state of one --cluster subcommand while it runs.
type manager struct {
	Shell
	Settings
	target client.Target
	in     *bufio.Reader
	opened []*node
	// nodes are the reachable nodes of the cluster. The first is the one named on the command line.
	nodes []*node

	// command is the name of the subcommand.
	command string
	// unsynced lists the replicas on which awaitSync has given up.
	unsynced []*node
}

const (
	// contactMax is the timeout for connecting to a node and for each of its first replies, unless -t is given.
	contactMax = 10 * time.Second
	// SilenceMax is the read and write timeout once a node has answered for the first time.
	SilenceMax = time.Minute
	// waitMax is how long nodes may take to agree after a change.
	waitMax = time.Minute
	// syncMax is how long a node may take to load its data, or to copy it to a new replica.
	syncMax   = 30 * time.Minute
	pollEvery = 200 * time.Millisecond
)

// command describes a subcommand of --cluster.
type command struct {
	name string
	// args is the argument synopsis for the help.
	args string
	// least is the minimum number of arguments.
	least int
	run   func(*manager, []string) error
	// anywhere marks a subcommand whose only argument is the address of any node, as "host:port" or as "host port".
	anywhere bool
}

func commands() []command {
	return []command{
		{"create", "host1:port1 ... hostN:portN", 1, (*manager).create, false},
		{"check", "<host:port>", 1, (*manager).check, true},
		{"info", "<host:port>", 1, (*manager).info, true},
		{"fix", "<host:port>", 1, (*manager).fix, true},
		{"reshard", "<host:port>", 1, (*manager).reshard, true},
		{"rebalance", "<host:port>", 1, (*manager).rebalance, true},
		{"add-node", "new_host:new_port existing_host:existing_port", 2, (*manager).addNode, false},
		{"del-node", "host:port node_id", 2, (*manager).deleteNode, false},
		{"call", "host:port command arg arg .. arg", 2, (*manager).call, false},
		{"set-timeout", "host:port milliseconds", 2, (*manager).setTimeout, false},
		{"import", "host:port", 1, (*manager).importKeys, false},
		{"backup", "host:port backup_directory", 2, (*manager).backup, false},
		{"help", "", 0, (*manager).help, false},
	}
}

var (
	errUnknown = options.Message("Unknown --cluster subcommand")
	errArgs    = options.Message("[ERR] Wrong number of arguments for specified --cluster sub command")
	errAddress = options.Message("[ERR] Invalid arguments: you need to pass either a valid address (ie. 120.0.0.1:7000) " +
		"or space separated IP and port (ie. 120.0.0.1 7000)")
	// errSaid is the empty error of a subcommand that has already printed why it failed.
	errSaid = options.Message("")
)

// Run runs the subcommand words[0] with the remaining words as arguments. If the error's text is empty, the cause has
// already been printed.
func Run(words []string, set Settings, shell Shell) error {
	m := &manager{Shell: shell, Settings: set, target: shell.Target, in: bufio.NewReader(shell.In)}
	m.target.Timeout = cmp.Or(m.target.Timeout, contactMax)
	defer func() {
		for _, n := range m.opened {
			_ = n.conn.Close() // No request is in flight.
		}
	}()
	for _, c := range commands() {
		if c.name != words[0] {
			continue
		}
		args := words[1:]
		if c.anywhere && len(args) == 2 {
			args = []string{args[0] + ":" + args[1]}
		}
		if len(args) < c.least {
			return errArgs
		}
		m.command = c.name
		return c.run(m, args)
	}
	return errUnknown
}

func (m *manager) help([]string) error {
	m.print("Cluster Manager Commands:\n")
	for _, c := range commands() {
		m.print("  %-14s %s\n", c.name, c.args)
	}
	m.print("\nTasks, which also take --dry-run and --timeout:\n")
	m.print("  restore        host:port backup_directory|dump_file [--save-to directory] [--in-place]\n")
	m.print("                 [--keys glob] [--database db] [--slots list] [--delete-extra] [--set-aside]\n")
	m.print("  rolling        host:port --exec command [--skip host,...]\n")
	m.print("\nThe options that begin with --cluster- are in --help.\n")
	return nil
}

func (m *manager) print(format string, args ...any) {
	fmt.Fprintf(m.Out, format, args...)
}

// The kinds of message for say, as ANSI colour codes.
const (
	info = "\x1b[1m"
	good = "\x1b[32;1m"
	warn = "\x1b[33;1m"
	bad  = "\x1b[31;1m"
)

// say prints a line, in the colour of kind if the output is a terminal.
func (m *manager) say(kind, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if m.Terminal {
		text = kind + text + "\x1b[0m"
	}
	fmt.Fprintln(m.Out, text)
}

// ask prints a prompt and returns the line that the user enters, or "" at the end of the input.
func (m *manager) ask(format string, args ...any) string {
	m.print(format, args...)
	line, _ := m.in.ReadString('\n') // EOF counts as an empty answer.
	return strings.TrimSpace(line)
}

// agreed asks the user for confirmation, unless --cluster-yes was given.
func (m *manager) agreed(question string) bool {
	return m.Yes || strings.EqualFold(m.ask("%s (type 'yes' to accept): ", question), "yes")
}
