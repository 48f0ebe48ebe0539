// Package archiving is the command line of valkey-archive.
package archiving

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"valkey/cli/manual"
	"valkey/cli/options"
	"valkey/cli/report"
	"valkey/cli/subcommands"
	"valkey/internal/version"
)

const name = "valkey-archive"

// command is a subcommand: its syntax, and the function that runs it.
type command struct {
	name, arguments string
	options         []options.Table[settings]
	text            string
	run             func(s *settings, ctx context.Context, args []string) error
}

func commands() []command {
	type tables = []options.Table[settings]
	source, renames, state, replays := sourceOptions(), renameOptions(), stateOptions(), replayOptions()
	spool, bucket, fleet := spoolOptions(), bucketOptions(), fleetOptions()
	return []command{
		{"run", "", tables{runOptions(), renames, spool, bucket, fleet}, "Follow a strict fleet or cluster, and store its " +
			"committed writes and its users. Several may run for one place: one works, and the others stand by.",
			(*settings).run},
		{"list", "", tables{source, bucket}, "Show the times that can be restored, the gaps and the flushes.",
			(*settings).list},
		{"verify", "", tables{source, renames, replays, spool, bucket}, "Load every base and replay every segment. It " +
			"exits with 1 if an object is missing or damaged, or if a restore would fail for another reason.",
			(*settings).verify},
		{"dump", "FILE", tables{source, state, dumpOptions(), renames, replays, bucket}, "Write the data of one " +
			"second to an RDB file; by default the newest.", (*settings).dump},
		{"restore", "", tables{source, state, restoreOptions(), renames, replays, spool, bucket, fleet}, "Bring a fleet " +
			"to such a state, as valkey-cli's restore does, and create the users that it lacks.", (*settings).restore},
		{"forget", "", tables{fleet}, "Have a fleet forget the archives whose archiver has been switched off, so that " +
			"it no longer warns of them.", (*settings).forget},
	}
}

func program() subcommands.Program[settings] {
	p := subcommands.Program[settings]{Name: name}
	for _, c := range commands() {
		syntax := subcommands.Command{Name: c.name, Arguments: c.arguments, Text: c.text}
		for _, table := range c.options {
			for _, o := range table[1:] { // The first entry is the heading.
				syntax.Options = append(syntax.Options, o.Names)
			}
			if !slices.ContainsFunc(p.Options, func(o options.Option[settings]) bool { return o.Text == table[0].Text }) {
				p.Options = append(p.Options, table...)
			}
		}
		p.Commands = append(p.Commands, syntax)
	}
	return p
}

// Page returns the manual page.
func Page() manual.Page {
	p := program()
	return manual.Page{
		Name: name, Summary: "keep a fleet's past away from its machines",
		Usage: []string{"COMMAND [OPTIONS]", "--version"},
		About: "An archive is a folder or an S3 bucket, from which any second of a strict fleet can be restored. The " +
			"fleet never waits for it. Passwords come from VALKEYCLI_AUTH and VALKEYCLI_SENTINEL_AUTH. Each command has " +
			"its own --help.",
		Options:  []manual.Section{{Title: "Commands", Terms: p.Terms("")}},
		Sections: p.Options.Sections(), Subcommands: p.Pages(),
		Examples: []string{
			"run --sentinel a:26379,b:26379,c:26379 --to s3://backups/valkey",
			"dump --from s3://backups/valkey --at '10 minutes ago' before.rdb",
			"restore --from /mnt/archive --before-flush last --sentinel a:26379",
		},
		See: []string{"valkey-cli", "valkey-check-aof"},
	}
}

// Main runs the program and returns its exit code.
func Main(words []string) int {
	switch strings.Join(words, " ") {
	case "-v", "--version":
		fmt.Printf("%s %s release=%s\n", name, version.Commit(), version.Release())
	case "-h", "--help":
		page := Page()
		page.WriteHelp(os.Stdout, name)
	default:
		if err := execute(words); err != nil {
			fmt.Fprintf(os.Stderr, "Error: %v\n", err)
			return 1
		}
	}
	return 0
}

func execute(words []string) error {
	s := defaults()
	call, err := program().Parse(s, words, os.Stdout)
	if call == nil {
		return err
	}
	syscall.Umask(0o077) // Dumps hold all data.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // A second signal ends the program at once.
	s.releaseSignals = stop
	return commands()[call.Index].run(s, ctx, call.Args)
}

// unlessInterrupted replaces the errors that an interruption has caused.
func unlessInterrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return report.ErrInterrupted
	}
	return err
}
