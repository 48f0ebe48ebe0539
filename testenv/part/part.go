// Package part divides a list that is too long for one run, so that runs can rotate through it. The Makefile's variable
// PART=k/n names the k-th of n shares.
package part

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Usage describes a flag whose value is a Part.
const Usage = "run only the k-th of n shares, given as `k/n`"

// Part is every n-th item of a list, beginning with the k-th. Neighbours tend to cost alike, so such shares take about
// the same time. The zero Part is the whole list. A *Part is a flag.Value.
type Part struct {
	k, n int
}

// Set parses "k/n". The empty text is the whole list.
func (p *Part) Set(text string) error {
	if text == "" {
		*p = Part{}
		return nil
	}
	before, after, _ := strings.Cut(text, "/")
	k, errK := strconv.Atoi(before)
	n, errN := strconv.Atoi(after)
	if errK != nil || errN != nil || k < 1 || k > n {
		return errors.New("want k/n, with k from 1 to n")
	}
	*p = Part{k, n}
	return nil
}

func (p Part) String() string {
	if p.n == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", p.k, p.n)
}

// Has reports whether the share includes the item at an index, which counts from 0.
func (p Part) Has(index int) bool { return p.n == 0 || index%p.n == p.k-1 }

// Report tells CI's summary how many items a run leaves out, if any. what names them in the plural.
func (p Part) Report(out io.Writer, what string, taken, total int) {
	if taken < total {
		fmt.Fprintf(out, "!!! SKIPPED %d of %d %s, which are outside PART=%v\n", total-taken, total, what, p)
	}
}

// Take returns the share of the items, and reports the rest.
func Take[T any](p Part, out io.Writer, what string, items []T) []T {
	var taken []T
	for i, item := range items {
		if p.Has(i) {
			taken = append(taken, item)
		}
	}
	p.Report(out, what, len(taken), len(items))
	return taken
}
