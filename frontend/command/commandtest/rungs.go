// Package commandtest checks that the declarations of package command are accurate. From a command's argument grammar
// it generates matching and non-matching calls, derives the arity, and tells whether a given call matches. The servers'
// tests run those calls against the handlers.
//
// Promises: everything is derived from a Generator's seed, so a failure can be reproduced. Nothing here is safe for
// concurrent use.
//
// Start reading at CheckArity and CheckGrammar.
package commandtest

import (
	"errors"
	"fmt"

	"valkey/frontend/command"
)

// Arity derives a command's arity from its arguments: the fewest words of a call, names included, negative if there
// are longer calls.
func Arity(d *command.Decl) int {
	n, open := shortest(d.Args)
	n += len(nameWords(d))
	if open {
		return -n
	}
	return n
}

// CheckArity returns an error if d's declared arity differs from the one that its arguments imply. For a container
// command such as CLIENT, the arity says only whether a subcommand is required.
func CheckArity(d *command.Decl) error {
	if d.IsContainer() {
		if d.Arity != -2 && d.Arity != -1 {
			return fmt.Errorf("%s: arity %d of a container", d.FullName, d.Arity)
		}
		return nil
	}
	if n := Arity(d); n != d.Arity {
		return fmt.Errorf("%s: arity is %d, but its arguments say %d", d.FullName, d.Arity, n)
	}
	return nil
}

// An Outcome classifies a handler's reply to a call.
type Outcome uint8

// The outcomes of a call.
const (
	Done    Outcome = iota // success
	Failed                 // an error about a value, a type or a state, not about the syntax
	Refused                // a syntax error, an unknown option or a wrong number of arguments
)

// CheckGrammar runs n generated calls that match the command's grammar, and up to n that do not. The former must not be
// Refused. The latter must not be Done, but may be Failed, since an error about a value can come before the syntax
// error. Generated values are arbitrary, so commands that need particular strings (a command name, a category) need
// exceptions.
func CheckGrammar(g *Generator, d *command.Decl, n int, run func(argv [][]byte) Outcome) error {
	var errs []error
	for range n {
		if argv := g.Valid(d); run(argv) == Refused {
			errs = append(errs, fmt.Errorf("%s: refused, though its grammar has it: %q", d.FullName, argv))
		}
		if argv, ok := g.Invalid(d); ok && run(argv) == Done {
			errs = append(errs, fmt.Errorf("%s: done, though its grammar has it not: %q", d.FullName, argv))
		}
	}
	return errors.Join(errs...)
}

// shortest returns the fewest words that a sequence of arguments takes, and whether it can take more.
func shortest(args []command.Arg) (n int, open bool) {
	for i := range args {
		if args[i].Optional {
			open = true
			continue
		}
		words, more := shortestGiven(&args[i])
		n += words
		open = open || more
	}
	return n, open
}

// shortestGiven is shortest for a single argument that is assumed to be present. The alternatives of a OneOf count as
// present even if they are marked optional.
func shortestGiven(a *command.Arg) (n int, open bool) {
	switch a.Type {
	case command.ArgToken:
		return 1, a.Multiple
	case command.ArgBlock:
		n, open = shortest(a.Args)
	case command.ArgOneOf:
		n, open = shortestGiven(&a.Args[0])
		for i := range a.Args {
			words, more := shortestGiven(&a.Args[i])
			open = open || more || words != n
			n = min(n, words)
		}
	default:
		n = 1
	}
	if a.Token != "" {
		n++
	}
	return n, open || a.Multiple
}
