package main

import (
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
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
	// most is the greatest amount of each finding that the line excuses, and bound its text.
	most  int64
	bound string
}

func (k knownFailure) names(f finding) bool  { return k.findings.matches(f.name()) }
func (k knownFailure) covers(f finding) bool { return k.names(f) && f.amount <= k.most }

// withFindings completes k by a word such as `timed,short/errors<=3` or `*/pause<=2.5s`.
func (k knownFailure) withFindings(word string) (knownFailure, error) {
	findings, bound, isBounded := strings.Cut(word, "<=")
	if !isBounded {
		return k, fmt.Errorf("%s has no bound; want one like `*/errors<=3` or `*/pause<=2.5s`", word)
	}
	k.findings, k.bound = pattern(findings), bound
	count, notCount := strconv.ParseInt(bound, 10, 64)
	length, _ := time.ParseDuration(bound) // An error leaves 0.
	isTime := notCount != nil
	k.most = max(count, int64(length))
	if k.most <= 0 {
		return k, fmt.Errorf("the bound of %s is no positive count or time", word)
	}
	var names []string
	for _, f := range possibleFindings() {
		names = append(names, f.name())
		switch {
		case !k.names(f):
		case f.harm == trace:
			return k, fmt.Errorf("%s would excuse any panic", word)
		case f.harm.isTime() != isTime:
			return k, fmt.Errorf("the bound of %s has the wrong unit for %s", word, f.name())
		}
	}
	return k, k.findings.check(names)
}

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
			more, err := parseLine(i+1, cause, words)
			if err != nil {
				return nil, fmt.Errorf("known.txt:%d: %w", i+1, err)
			}
			known = append(known, more...)
		}
	}
	return known, nil
}

func parseLine(line int, cause string, words []string) (known knownFailures, err error) {
	if _, err := choose(words[1]); err != nil {
		return nil, err
	}
	common := knownFailure{line: line, cause: cause, when: frequency(words[0]), cells: pattern(words[1])}
	for _, word := range words[2:] {
		k, err := common.withFindings(word)
		if err != nil {
			return nil, err
		}
		known = append(known, k)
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

// remarkOn names the bounds that an unlisted finding is beyond.
func (known knownFailures) remarkOn(f finding) (remark string) {
	for _, k := range known {
		if k.names(f) {
			remark += fmt.Sprintf("; known.txt:%d allows %s", k.line, k.bound)
		}
	}
	return remark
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

// absent returns the patterns that should have named one of the findings, and name none.
func (known knownFailures) absent(found []finding, withStock bool) knownFailures {
	return slices.DeleteFunc(slices.Clone(known), func(k knownFailure) bool {
		return k.when == sometimes || k.when == besideStock && !withStock || slices.ContainsFunc(found, k.names)
	})
}
