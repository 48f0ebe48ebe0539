package main

import (
	"context"
	"maps"
	"slices"
)

// roundsMax limits the trials of one cell on one subject.
const roundsMax = 3

// source returns a subject's result for a cell. Rounds count from 1, and each is another trial.
type source func(ctx context.Context, c cell, round int) (result, error)

// verdict is the judgment of a cell.
type verdict struct {
	cell cell
	// results has each subject's trials, by its name.
	results map[string][]result
	// found has all findings, and unlisted those that are no known failure.
	found, unlisted []finding
	// causes names the known failures that have shown, and absent has those that should have.
	causes []string
	absent knownFailures
	// known has the cell's lines of known.txt.
	known knownFailures
	// unjudged has the pauses that were too long in the last round, if this machine stalled even then.
	unjudged []finding
	// err says why the cell could not be tried.
	err error
}

func (v verdict) fails() bool { return v.err != nil || len(v.unlisted) > 0 || len(v.absent) > 0 }

// examiner decides which trials a cell needs. Any goroutine may use it.
type examiner struct {
	judge
	known      knownFailures
	own        source
	references map[string]source
	// alike is empty without -alike.
	alike map[string]source
}

// examine tries ours again only if this machine has stalled and nothing final was found, or to see a known failure.
func (e examiner) examine(ctx context.Context, c cell) verdict {
	known := e.known.of(c)
	v := verdict{cell: c, results: map[string][]result{}, known: known}
	for round := 1; round <= roundsMax; round++ {
		r, err := e.own(ctx, c, round)
		if err != nil {
			v.err = err
			break
		}
		v.results[ours] = append(v.results[ours], r)
		found := e.compare(ctx, &v, r, e.broken(c, r))
		unlisted := known.unlisted(found)
		if r.stalled() && len(unlisted) > 0 && !slices.ContainsFunc(unlisted, finding.isFinal) && v.err == nil {
			if round < roundsMax {
				continue
			}
			v.unjudged = slices.DeleteFunc(unlisted, func(f finding) bool { return f.harm != paused })
			found = slices.DeleteFunc(found, func(f finding) bool { return slices.Contains(v.unjudged, f) })
		}
		v.found = merge(v.found, found)
		v.unlisted, v.causes = known.unlisted(v.found), known.causesOf(v.found)
		v.absent = known.absent(v.found, len(v.results[stock]) > 0)
		if len(v.unlisted) > 0 || len(v.absent) == 0 || v.err != nil {
			break
		}
	}
	e.showAlike(ctx, &v)
	return v
}

// compare adds to found where r is worse than a reference. Before that fails the cell, the reference is tried again,
// since it may have been lucky.
func (e examiner) compare(ctx context.Context, v *verdict, r result, found []finding) []finding {
	for _, name := range slices.Backward(slices.Sorted(maps.Keys(e.references))) {
		if !v.cell.isComparedWith(name) {
			continue
		}
		for {
			theirs := v.results[name]
			all := merge(found, e.worse(r, name, theirs))
			if len(theirs) == roundsMax || len(theirs) > 0 && len(v.known.unlisted(all[len(found):])) == 0 {
				found = all
				break
			}
			next, err := e.references[name](ctx, v.cell, len(theirs)+1)
			if err != nil {
				v.err = err
				return found
			}
			v.results[name] = append(theirs, next)
		}
	}
	return found
}

// merge returns found, followed by those of more that have other names. Of two with one name, the greater stays.
func merge(found, more []finding) []finding {
	found = slices.Clone(found)
	for _, f := range more {
		switch i := slices.IndexFunc(found, func(earlier finding) bool { return earlier.name() == f.name() }); {
		case i < 0:
			found = append(found, f)
		case f.amount > found[i].amount:
			found[i] = f
		}
	}
	return found
}
