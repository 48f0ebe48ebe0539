package syntax

import (
	"strconv"
	"strings"

	"valkey/frontend/resp"
)

// Hint returns the syntax of the arguments that may still follow line. The last word counts only once a space follows
// it. The hint is empty if a word does not fit the syntax.
func (b Book) Hint(line string) string {
	split, ok := resp.SplitWords([]byte(line), nil)
	if !ok {
		return ""
	}
	words := make([]string, len(split))
	for i, w := range split {
		words[i] = string(w)
	}
	if len(words) > 0 && !strings.HasSuffix(line, " ") {
		words = words[:len(words)-1]
	}
	c := b.Find(words)
	if c == nil {
		return ""
	}
	words = words[len(c.Words):]
	taken, rest := takeAll(c.Args, words)
	if taken < len(words) {
		return ""
	}
	return rest
}

// The functions below match words against arguments. Each returns the number of words it consumed, and the syntax of
// what remains of its arguments. A count of 0 means that the first word does not fit.

// takeAll matches args in order. Consecutive optional arguments may come in any order, but cannot follow once the next
// required argument has begun.
func takeAll(args []Arg, words []string) (taken int, rest string) {
	for len(args) > 0 {
		options := 0
		for options < len(args) && args[options].Optional {
			options++
		}
		if options > 0 {
			n, open := takeOptions(args[:options], words[taken:])
			args = args[options:]
			taken += n
			if taken == len(words) {
				return taken, join(open, syntax(args, " "))
			}
			continue
		}
		if taken == len(words) {
			return taken, syntax(args, " ")
		}
		n, open := args[0].take(words[taken:])
		if n == 0 {
			return 0, ""
		}
		args = args[1:]
		taken += n
		if taken == len(words) && open != "" {
			return taken, join(open, syntax(args, " "))
		}
	}
	return taken, ""
}

// takeOptions matches optional arguments in any order. The hint rest shows what is still missing from the last matched
// argument, followed by the unused arguments.
func takeOptions(args []Arg, words []string) (taken int, rest string) {
	used := make([]bool, len(args))
	for found := true; found && taken < len(words); {
		found = false
		for i := range args {
			if used[i] {
				continue
			}
			if n, open := args[i].take(words[taken:]); n > 0 {
				taken += n
				used[i] = true
				rest = open
				found = true
				break
			}
		}
	}
	for i := range args {
		if !used[i] {
			rest = join(rest, args[i].syntax())
		}
	}
	return taken, rest
}

// take matches an argument with all its repetitions.
func (a *Arg) take(words []string) (taken int, rest string) {
	taken, rest = a.takeOnce(words, a.HasToken)
	if taken == 0 || !a.Multiple {
		return taken, rest
	}
	for rest == "" && taken < len(words) {
		n, open := a.takeOnce(words[taken:], a.HasToken && a.MultipleToken)
		if n == 0 {
			break
		}
		taken, rest = taken+n, open
	}
	rest = join(rest, a.repetition())
	if a.Optional {
		rest += "]" // Valkey's hints have this unmatched bracket too.
	}
	return taken, rest
}

func (a *Arg) takeOnce(words []string, token bool) (taken int, rest string) {
	if token {
		if !strings.EqualFold(words[0], a.Token) {
			return 0, ""
		}
		if a.Type == typePureToken {
			return 1, ""
		}
		if len(words) == 1 {
			return 1, a.body()
		}
		taken, rest = a.takeBody(words[1:])
		return taken + min(taken, 1), rest
	}
	return a.takeBody(words)
}

func (a *Arg) takeBody(words []string) (taken int, rest string) {
	switch a.Type {
	case typeBlock:
		return takeAll(a.Args, words)
	case typeOneOf:
		for i := range a.Args {
			if taken, rest = a.Args[i].take(words); taken > 0 {
				return taken, rest
			}
		}
		return 0, ""
	case typeInteger, typeUnixTime:
		if _, err := strconv.ParseInt(words[0], 10, 64); err != nil {
			return 0, ""
		}
	case typeDouble:
		if _, err := strconv.ParseFloat(words[0], 64); err != nil {
			return 0, ""
		}
	}
	return 1, ""
}
