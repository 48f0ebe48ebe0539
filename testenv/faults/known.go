package main

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

//go:embed known.txt
var knownText string

// frequency says when a known failure shows.
type frequency string

const (
	// always breaks a promise in every trial, or nearly so.
	always frequency = "always"
	// besideStock is as steady, but only a comparison with stock shows it.
	besideStock frequency = "stock"
	// sometimes depends on a race, so that a few trials without it prove nothing.
	sometimes frequency = "sometimes"
)

// knownFailure is one pattern of findings from a line of known.txt. A listed cell still fails for any other finding.
type knownFailure struct {
	line     int
	cause    string
	when     frequency
	cells    pattern
	findings pattern
}

func (k knownFailure) covers(f finding) bool { return k.findings.matches(f.name()) }

type knownFailures []knownFailure

func parseKnown(text string) (known knownFailures, err error) {
	cause := ""
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		line, _, _ = strings.Cut(line, "#")
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
		case len(words) == 1 && strings.HasSuffix(words[0], ":"):
			cause = strings.TrimSuffix(words[0], ":")
		case cause == "" || len(words) < 3 ||
			!slices.Contains([]frequency{always, besideStock, sometimes}, frequency(words[0])):
			return nil, fmt.Errorf("known.txt:%d: want `always|stock|sometimes CELLS FINDINGS...` below a `cause:`", i+1)
		default:
			_, err := choose(words[1])
			for _, word := range words[2:] {
				err = cmp.Or(err, pattern(word).check(findingNames()))
				known = append(known, knownFailure{i + 1, cause, frequency(words[0]), pattern(words[1]), pattern(word)})
			}
			if err != nil {
				return nil, fmt.Errorf("known.txt:%d: %w", i+1, err)
			}
		}
	}
	return known, nil
}

func (known knownFailures) of(c cell) knownFailures {
	return slices.DeleteFunc(slices.Clone(known), func(k knownFailure) bool { return !k.cells.matches(c.String()) })
}

// unlisted returns the findings that no line covers.
func (known knownFailures) unlisted(found []finding) []finding {
	return slices.DeleteFunc(slices.Clone(found), func(f finding) bool {
		return slices.ContainsFunc(known, func(k knownFailure) bool { return k.covers(f) })
	})
}

// causesOf names the causes whose lines cover any of the findings.
func (known knownFailures) causesOf(found []finding) (causes []string) {
	for _, k := range known {
		if slices.ContainsFunc(found, k.covers) {
			causes = append(causes, k.cause)
		}
	}
	return slices.Compact(causes)
}

// absent returns the patterns that should have covered one of the findings, and cover none.
func (known knownFailures) absent(found []finding, withStock bool) knownFailures {
	return slices.DeleteFunc(slices.Clone(known), func(k knownFailure) bool {
		return k.when == sometimes || k.when == besideStock && !withStock || slices.ContainsFunc(found, k.covers)
	})
}
