package subcommands

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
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
	index, rest := p.Find(words)
	if index < 0 {
		return nil, p.listCommands(words, out)
	}
	c := p.Commands[index]
	flags, args := p.split(rest, IsOption)
	if last := len(flags) - 1; last >= 0 && p.AwaitsValue(flags[last]) {
		return nil, p.misuse(c, flags[last])
	}
	for _, word := range flags {
		name, value, hasValue := strings.Cut(word, "=")
		if name == "--help" || name == "--h" {
			page := p.page(c)
			page.WriteHelp(out, p.Name)
			return nil, nil
		}
		option := p.option(name)
		if !slices.Contains(c.Options, name) || hasValue && option.Value == "" {
			return nil, p.misuse(c, word)
		}
		if err := option.Set(settings, value); err != nil {
			return nil, err
		}
	}
	if !c.takes(len(args)) {
		return nil, c.usage()
	}
	return &Call{index, args}, nil
}

// listCommands answers words that name no command, with the commands of the group that they begin with, or else with
// all. The list is help if they ask for that, and otherwise an error.
func (p Program[T]) listCommands(words []string, out io.Writer) error {
	prefix := ""
	if len(words) > 0 && len(p.Terms(words[0]+" ")) > 0 {
		prefix, words = words[0]+" ", words[1:]
	}
	page := p.groupPage(prefix)
	if len(words) > 0 && words[0] == "--help" {
		page.WriteHelp(out, p.Name)
		return nil
	}
	if last := len(page.Usage) - 1; last > 0 {
		page.Usage[last] = "or " + page.Usage[last]
	}
	return errors.New("usage: " + strings.Join(page.Usage, ", "))
}

func (c Command) usage() error {
	return fmt.Errorf("usage: %s, with the options %s", c.synopsis(), strings.Join(c.Options, ", "))
}

// misuse returns the error for a flag that c does not take as it is.
func (p Program[T]) misuse(c Command, word string) error {
	name, _, _ := strings.Cut(word, "=")
	switch {
	case slices.Contains(c.Options, name) && p.AwaitsValue(word):
		return fmt.Errorf("%s needs %s", name, p.option(name).Value)
	case p.option(name).Names == "" && strings.HasSuffix(c.Arguments, "VALUE"): // The word may be meant as that value.
		return fmt.Errorf("unexpected option, or a VALUE that needs -- before it; %w", c.usage())
	}
	return fmt.Errorf("unexpected %s; %w", name, c.usage())
}
