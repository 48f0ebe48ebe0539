package main

import (
	"context"
	"fmt"

	"valkey/testenv/lab"
)

// These name the programs of a comparison, in its output and its folders.
const (
	ours        = "ours"
	stock       = "stock"
	lastRelease = "release"
)

// reference is other programs, with which ours are compared.
type reference struct {
	name, bin string
	// refused has the lines of the shipped files that these programs do not accept.
	refused []string
}

// referencesFor returns the references that have the mode of trial c.
func (o options) referencesFor(c crossing) (found []reference) {
	for _, r := range o.references {
		if r.name != stock || !c.mode.isStrict() {
			found = append(found, r)
		}
	}
	return found
}

// findReferences returns the references whose folders are given, and prints what is missing or left out.
func findReferences(ctx context.Context, o options) (found []reference, err error) {
	for _, given := range []struct{ name, bin, variable string }{
		{stock, o.valkey, "VALKEY"}, {lastRelease, o.from, "FROM"},
	} {
		if given.bin == "" || given.name == stock && !o.compare {
			if o.compare {
				fmt.Printf("!!! SKIPPED the comparison with %s: %s names no folder\n", given.name, given.variable)
			}
			continue
		}
		refused, err := lab.RefusedLines(ctx, given.bin, o.shipped)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", given.variable, err)
		}
		fmt.Printf("%s runs without %q\n", given.name, refused)
		found = append(found, reference{given.name, given.bin, refused})
	}
	return found, nil
}
