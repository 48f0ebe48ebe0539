package subcommands

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"valkey/cli/options"
)

// Call is a parsed command line.
type Call struct {
	// Index is the command's place in Program.Commands.
	Index int
	Args  []string
}

// Parse applies the options among words to settings. If the words ask for help, it writes that to out, and returns
// neither a call nor an error.
func (p Program[T]) Parse(settings *T, words []string, out io.Writer) (*Call, error) {
	s := &parser[T]{Program: p, settings: settings, out: out}
	if i, rest := p.Find(words); i >= 0 {
		var args []string
		s.unread, args = p.split(rest, IsOption)
		if last := len(s.unread) - 1; last >= 0 && p.AwaitsValue(s.unread[last]) {
			return nil, s.misuse(p.Commands[i], s.unread[last])
		}
		words = slices.Concat(strings.Fields(p.Commands[i].Name), s.unread, []string{"--"}, args)
	}
	err := s.app().Run(append([]string{p.Name}, words...))
	return s.call, err
}

// parser is the state of one Parse.
type parser[T any] struct {
	Program[T]
	settings *T
	out      io.Writer

	// unread are the flags that have yet to be applied, so the first is the cause of a failure.
	unread []string
	// refusal is why an option has refused its value.
	refusal error
	call    *Call
}

// app builds the tree of commands. The library's help is off, as it would take the arguments help and h for commands.
func (s *parser[T]) app() *cli.App {
	app := &cli.App{HideHelp: true, SkipFlagParsing: true, Action: s.listing("")}
	for i, c := range s.Commands {
		first, second, grouped := strings.Cut(c.Name, " ")
		if !grouped {
			app.Commands = append(app.Commands, s.command(first, i))
			continue
		}
		group := app.Command(first)
		if group == nil {
			group = &cli.Command{Name: first, HideHelp: true, SkipFlagParsing: true, Action: s.listing(first + " ")}
			app.Commands = append(app.Commands, group)
		}
		group.Subcommands = append(group.Subcommands, s.command(second, i))
	}
	return app
}

func (s *parser[T]) command(word string, index int) *cli.Command {
	c := s.Commands[index]
	command := &cli.Command{Name: word, HideHelp: true}
	for _, name := range c.Options {
		value := &flagValue[T]{s, s.option(name)}
		command.Flags = append(command.Flags, &cli.GenericFlag{Name: strings.TrimPrefix(name, "--"), Value: value})
	}
	command.OnUsageError = func(_ *cli.Context, err error, _ bool) error {
		if !errors.Is(err, flag.ErrHelp) {
			return s.misuse(c, s.unread[0])
		}
		page := s.page(c)
		page.WriteHelp(s.out, s.Name)
		return nil
	}
	command.Action = func(line *cli.Context) error {
		if !c.takes(line.NArg()) {
			return c.usage()
		}
		s.call = &Call{index, line.Args().Slice()}
		return nil
	}
	return command
}

// listing returns the action for words that name none of the commands that begin with prefix.
func (s *parser[T]) listing(prefix string) cli.ActionFunc {
	return func(line *cli.Context) error {
		page := s.groupPage(prefix)
		if line.Args().First() == "--help" {
			page.WriteHelp(s.out, s.Name)
			return nil
		}
		if last := len(page.Usage) - 1; last > 0 {
			page.Usage[last] = "or " + page.Usage[last]
		}
		return errors.New("usage: " + strings.Join(page.Usage, ", "))
	}
}

func (c Command) usage() error {
	return fmt.Errorf("usage: %s, with the options %s", c.synopsis(), strings.Join(c.Options, ", "))
}

// misuse returns the error for a flag that c does not take as it is.
func (s *parser[T]) misuse(c Command, word string) error {
	name, _, _ := strings.Cut(word, "=")
	switch {
	case s.refusal != nil:
		return s.refusal
	case slices.Contains(c.Options, name) && s.AwaitsValue(word):
		return fmt.Errorf("%s needs %s", name, s.option(name).Value)
	case s.option(name).Names == "" && strings.HasSuffix(c.Arguments, "VALUE"): // The word may be meant as that value.
		return fmt.Errorf("unexpected option, or a VALUE that needs -- before it; %w", c.usage())
	}
	return fmt.Errorf("unexpected %s; %w", name, c.usage())
}

// flagValue is the flag.Value of an option.
type flagValue[T any] struct {
	parser *parser[T]
	option options.Option[T]
}

func (v *flagValue[T]) String() string   { return "" }
func (v *flagValue[T]) IsBoolFlag() bool { return v.option.Value == "" }

func (v *flagValue[T]) Set(value string) error {
	s := v.parser
	if v.IsBoolFlag() && s.unread[0] != v.option.Names {
		return errors.New("a switch takes no value")
	}
	if s.refusal = v.option.Set(s.settings, value); s.refusal == nil {
		s.unread = s.unread[1:]
	}
	return s.refusal
}
