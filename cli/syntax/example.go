package syntax

import (
	"math/rand/v2"
	"strconv"
	"strings"
)

const (
	repetitionsMax = 3 // repetitionsMax is the most times that an example repeats a repeatable argument.
	keysMax        = 10
	numbersMax     = 100
)

// Example returns the command with random arguments that fit its syntax. Keys are named after the command's group, so
// that most hold the right data type. Blocking timeouts are short.
func (c *Command) Example(rng *rand.Rand) []string {
	return c.examples(rng, append([]string(nil), c.Words...), c.Args)
}

func (c *Command) examples(rng *rand.Rand, words []string, args []Arg) []string {
	counted := -1 // the index in words of a count such as numkeys, to be filled in; -1 if none
	for i := range args {
		a := &args[i]
		if a.Optional && rng.IntN(2) == 0 {
			continue
		}
		times := 1
		if a.Multiple {
			times = 1 + rng.IntN(repetitionsMax)
		}
		if counted >= 0 {
			words[counted] = strconv.Itoa(times)
			counted = -1
		}
		if a.Type == typeInteger && strings.HasPrefix(a.Text, "num") && i+1 < len(args) && args[i+1].Multiple {
			counted = len(words)
			if a.HasToken {
				counted++
			}
		}
		for n := range times {
			if a.HasToken && (n == 0 || a.MultipleToken) {
				words = append(words, a.Token)
			}
			words = c.example(rng, words, a)
		}
	}
	return words
}

// example appends one random value for a, without its token.
func (c *Command) example(rng *rand.Rand, words []string, a *Arg) []string {
	switch a.Type {
	case typePureToken:
		return words
	case typeBlock:
		return c.examples(rng, words, a.Args)
	case typeOneOf:
		chosen := a.Args[rng.IntN(len(a.Args))]
		chosen.Optional = false
		return c.examples(rng, words, []Arg{chosen})
	case typeKey:
		return append(words, c.Group+":"+strconv.Itoa(rng.IntN(keysMax)))
	case typeInteger:
		if isWait(a.Text) {
			return append(words, "1")
		}
		return append(words, strconv.Itoa(rng.IntN(numbersMax)))
	case typeDouble:
		if isWait(a.Text) {
			return append(words, "0.01")
		}
		return append(words, strconv.FormatFloat(rng.Float64()*numbersMax, 'f', 2, 64))
	case typeUnixTime:
		return append(words, "4102444800") // the year 2100
	case typePattern:
		return append(words, "*")
	}
	return append(words, a.Text+strconv.Itoa(rng.IntN(numbersMax)))
}

// isWait reports whether the argument with this name is a blocking timeout, for which 0 would mean forever.
func isWait(name string) bool { return name == "timeout" || name == "milliseconds" }
