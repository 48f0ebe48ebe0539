package commandtest

import (
	"math/rand/v2"
	"strconv"
	"strings"

	"valkey/frontend/command"
)

const (
	// repeatMax is the maximum number of times that a generated call repeats an argument.
	repeatMax = 3
	// mutationsMax is how many attempts Valid and Invalid make to produce a suitable call.
	mutationsMax = 8
	// alien is a word that no grammar has as a token.
	alien = "no-such-token"
	// someday is a Unix time that is far in the future, whether it is read as seconds or as milliseconds.
	someday = "4102444800000"
)

// A Generator generates random calls from a command's grammar. The same seed yields the same calls.
type Generator struct {
	// Word, unless nil, can replace the value generated for any argument that is not a token.
	Word func(a *command.Arg, word string) string

	rand *rand.Rand
}

// NewGenerator returns a generator with the given seed.
func NewGenerator(seed uint64) *Generator { return &Generator{rand: rand.New(rand.NewPCG(seed, 0))} }

// Valid generates a call that matches the command's grammar, command name included. It retries if the call fails the
// arity check: some grammars allow too few words, such as that of GEOSEARCH, whose options require each other.
func (g *Generator) Valid(d *command.Decl) [][]byte {
	words := g.sequence(nameWords(d), d.Args)
	for range mutationsMax {
		if d.ArityOK(len(words)) {
			break
		}
		words = g.sequence(nameWords(d), d.Args)
	}
	argv := make([][]byte, len(words))
	for i, w := range words {
		argv[i] = []byte(w)
	}
	return argv
}

// Invalid generates a call that satisfies the arity but not the grammar: an unknown word is appended, or replaces a
// token. For many commands no such call exists, and ok is false.
func (g *Generator) Invalid(d *command.Decl) (argv [][]byte, ok bool) {
	for range mutationsMax {
		argv = g.Valid(d)
		names := len(nameWords(d))
		if at := names + g.rand.IntN(len(argv)-names+1); at < len(argv) {
			if !isToken(d.Args, argv[at]) {
				continue
			}
			argv[at] = []byte(alien)
		} else {
			argv = append(argv, []byte(alien))
		}
		if d.ArityOK(len(argv)) && !Accepts(d, argv) {
			return argv, true
		}
	}
	return nil, false
}

func nameWords(d *command.Decl) []string { return strings.Split(d.FullName, "|") }

// isToken reports whether the word is a token anywhere in the grammar.
func isToken(args []command.Arg, word []byte) bool {
	for i := range args {
		if args[i].Token != "" && command.IsToken(word, args[i].Token) || isToken(args[i].Args, word) {
			return true
		}
	}
	return false
}

// sequence appends words for args in order, but shuffles the options that clients may give in any order.
func (g *Generator) sequence(words []string, args []command.Arg) []string {
	for i := 0; i < len(args); {
		run := optionRun(args[i:])
		if run == 0 {
			if counts(args, i) {
				words = g.counted(words, &args[i], &args[i+1])
				i += 2
			} else {
				words = g.argument(words, &args[i])
				i++
			}
			continue
		}
		order := g.rand.Perm(run)
		for _, j := range order {
			words = g.argument(words, &args[i+j])
		}
		i += run
	}
	return words
}

// optionRun returns how many leading elements of args are options that may come in any order: each begins with a token,
// and none can swallow the next.
func optionRun(args []command.Arg) (n int) {
	for n < len(args) && args[n].Optional && leadsWithToken(&args[n]) && !(args[n].Multiple && !args[n].MultipleToken) {
		n++
	}
	return n
}

func leadsWithToken(a *command.Arg) bool {
	switch {
	case a.Token != "":
		return true
	case a.Type == command.ArgBlock:
		return !a.Args[0].Optional && leadsWithToken(&a.Args[0])
	case a.Type == command.ArgOneOf:
		for i := range a.Args {
			if !leadsWithToken(&a.Args[i]) {
				return false
			}
		}
		return true
	}
	return false
}

// counts reports whether args[i] says how often the next argument is given (numkeys, numfields…). Only the argument's
// name reveals that.
func counts(args []command.Arg, i int) bool {
	return args[i].Type == command.ArgInteger && strings.HasPrefix(args[i].Name, "num") &&
		i+1 < len(args) && args[i+1].Multiple && args[i+1].Token == ""
}

func (g *Generator) counted(words []string, count, repeated *command.Arg) []string {
	n := 1 + g.rand.IntN(repeatMax)
	if count.Token != "" {
		words = append(words, g.anyCase(count.Token))
	}
	words = append(words, strconv.Itoa(n))
	for range n {
		words = g.value(words, repeated)
	}
	return words
}

func (g *Generator) argument(words []string, a *command.Arg) []string {
	if a.Optional && g.rand.IntN(2) == 0 {
		return words
	}
	times := 1
	if a.Multiple {
		times += g.rand.IntN(repeatMax)
	}
	for i := range times {
		if a.Type != command.ArgToken && a.Token != "" && (i == 0 || a.MultipleToken) {
			words = append(words, g.anyCase(a.Token))
		}
		words = g.value(words, a)
	}
	return words
}

// value appends one value of the argument, without the token before it.
func (g *Generator) value(words []string, a *command.Arg) []string {
	switch a.Type {
	case command.ArgToken:
		return append(words, g.anyCase(a.Token))
	case command.ArgBlock:
		return g.sequence(words, a.Args)
	case command.ArgOneOf:
		one := a.Args[g.rand.IntN(len(a.Args))]
		one.Optional = false
		return g.argument(words, &one)
	default:
		word := g.plain(a)
		if g.Word != nil {
			word = g.Word(a, word)
		}
		return append(words, word)
	}
}

func (g *Generator) plain(a *command.Arg) string {
	switch a.Type {
	case command.ArgInteger:
		return strconv.Itoa(1 + g.rand.IntN(9))
	case command.ArgDouble:
		return strconv.FormatFloat(float64(g.rand.IntN(1000))/8, 'g', -1, 64)
	case command.ArgUnixTime:
		return someday
	case command.ArgKey:
		return "key:" + strconv.Itoa(g.rand.IntN(4))
	case command.ArgPattern:
		return "*" + strconv.Itoa(g.rand.IntN(4))
	default:
		return "word" + strconv.Itoa(g.rand.IntN(4))
	}
}

func (g *Generator) anyCase(token string) string {
	if g.rand.IntN(2) == 0 {
		return strings.ToLower(token)
	}
	return token
}
