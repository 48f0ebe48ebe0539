// Package commandline parses the options of the subcommands front and setup, and of valkey-check-aof, with urfave/cli.
// The servers' own arguments are directives, which package configs reads.
package commandline

import (
	"errors"
	"flag"

	"github.com/urfave/cli/v2"
)

// AsksForHelp reports whether Parse has stopped at -h or --help.
func AsksForHelp(err error) bool { return errors.Is(err, flag.ErrHelp) }

// Parse fills the destinations of flags, and returns the words from the first operand on. It prints nothing, because
// each program must keep the output stream and exit code that its released versions use for errors and help.
func Parse(flags []cli.Flag, words []string) (rest []string, err error) {
	app := &cli.App{
		Flags: flags,
		// The library's built-in help would treat the word "help" as a command, and what follows --help as a topic.
		HideHelp:     true,
		OnUsageError: func(_ *cli.Context, err error, _ bool) error { return err },
		Action: func(c *cli.Context) error {
			rest = c.Args().Slice()
			return nil
		},
	}
	err = app.Run(append([]string{"program"}, words...))
	return rest, err
}
