// Package subcommands parses the tasks of valkey-cli, and describes them for help and completion.
//
// Their grammar is wider than that of package flag and similar libraries: options may follow arguments, and a word with
// one dash, such as -1, is an argument. Errors never quote a value, which may be a password.
package subcommands

import (
	"slices"
	"strings"

	"valkey/cli/options"
)

// Command is the syntax of a subcommand.
type Command struct {
	// Name is one word, or the name of a group followed by one word.
	Name string
	// Arguments has a placeholder for each argument. The last may end in "...".
	Arguments string
	// Options are the names of the program's options that the command takes.
	Options []string
	Text    string
}

func (c Command) synopsis() string { return strings.TrimSpace(c.Name + " " + c.Arguments) }

func (c Command) takes(arguments int) bool {
	wanted := len(strings.Fields(c.Arguments))
	return arguments == wanted || arguments > wanted && strings.HasSuffix(c.Arguments, "...")
}

// Program is a set of subcommands whose settings are a T.
type Program[T any] struct {
	// Name is what precedes a subcommand on the command line.
	Name     string
	Commands []Command
	// Options each have one name, which begins with two dashes.
	Options options.Table[T]
}

// Find returns the index of the command that words begin with, or -1, and the words after its name.
func (p Program[T]) Find(words []string) (index int, rest []string) {
	for i, c := range p.Commands {
		if name := strings.Fields(c.Name); len(words) >= len(name) && slices.Equal(words[:len(name)], name) {
			return i, words[len(name):]
		}
	}
	return -1, nil
}

// IsOption reports whether word has the form of an option.
func IsOption(word string) bool { return strings.HasPrefix(word, "--") }

// option returns the option that word names, with or without a joined value. It is zero if there is none.
func (p Program[T]) option(word string) options.Option[T] {
	name, _, _ := strings.Cut(word, "=")
	for _, o := range p.Options {
		if o.Names == name {
			return o
		}
	}
	return options.Option[T]{}
}

// AwaitsValue reports whether word is an option whose value is the next word.
func (p Program[T]) AwaitsValue(word string) bool {
	return p.option(word).Value != "" && !strings.Contains(word, "=")
}

// Extract separates the program's options, and --help, from the words of another parser.
func (p Program[T]) Extract(words []string) (flags, others []string) {
	return p.split(words, func(word string) bool { return p.option(word).Names != "" || word == "--help" })
}

// split separates the words that isFlag accepts, each joined to its value, from the others. If it accepts "--", that
// ends the flags.
func (p Program[T]) split(words []string, isFlag func(string) bool) (flags, others []string) {
	for i := 0; i < len(words); i++ {
		switch word := words[i]; {
		case !isFlag(word):
			others = append(others, word)
		case word == "--":
			return flags, append(others, words[i+1:]...)
		case p.AwaitsValue(word) && i+1 < len(words):
			i++
			flags = append(flags, word+"="+words[i])
		default:
			flags = append(flags, word)
		}
	}
	return flags, others
}
