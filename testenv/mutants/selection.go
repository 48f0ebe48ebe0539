package main

import (
	"io"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"

	"valkey/testenv/part"
)

// changedMax limits the mutants that changed files add to a share, since a release can change most files.
const changedMax = 12

// selection says which mutants a run tries.
type selection struct {
	// only is part of a description, or the name of one of the simulation's checks.
	only  string
	share part.Part
	// changed lists files whose mutants are tried outside the share, too. If they have too many, seed chooses.
	changed []string
	seed    uint64
}

// choose returns the selected mutants, and reports how many the share leaves out.
func (s selection) choose(out io.Writer, all []mutant) []mutant {
	matching := slices.DeleteFunc(slices.Clone(all), func(m mutant) bool {
		return !strings.Contains(m.what, s.only) && m.check() != s.only
	})
	var chosen, further []mutant
	for i, m := range matching {
		switch {
		case s.share.Has(i):
			chosen = append(chosen, m)
		case slices.Contains(s.changed, m.file):
			further = append(further, m)
		}
	}
	added := min(len(further), changedMax)
	for _, i := range rand.New(rand.NewPCG(s.seed, 0)).Perm(len(further))[:added] {
		chosen = append(chosen, further[i])
	}
	s.share.Report(out, "mutants", len(chosen), len(matching))
	s.share.Report(out, "further mutants of changed files", added, len(further))
	return chosen
}

// changedFiles returns the files that differ from the last release, which is the commit that set the version.
func changedFiles() ([]string, error) {
	release, err := exec.Command("git", "log", "-1", "--format=%H", "--", "internal/version/VERSION").Output()
	if err != nil {
		return nil, err
	}
	names, err := exec.Command("git", "diff", "--name-only", strings.TrimSpace(string(release)), "--").Output()
	return strings.Fields(string(names)), err
}
