package main

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestSeedFindsBrokenReplication runs one mutant (a deliberate bug); only `make mutants` runs the others. The
// simulation runs the data server's real replication logic to show that it keeps replicas equal, so it must catch a bug
// there.
func TestSeedFindsBrokenReplication(t *testing.T) {
	t.Chdir("../..")
	if err := run(selection{only: "a promoted replica names its history"}); err != nil {
		t.Fatal(err)
	}
}

func TestShareGetsSomeOfTheChanged(t *testing.T) {
	var all []mutant
	var files []string
	for i := range 100 {
		files = append(files, strconv.Itoa(i))
		all = append(all, mutant{file: files[i]})
	}
	var out strings.Builder
	choose := func(seed uint64, changed ...string) (chosen []string) {
		s := selection{seed: seed, changed: changed}
		if err := s.share.Set("2/50"); err != nil {
			t.Fatal(err)
		}
		for _, m := range s.choose(&out, all) {
			chosen = append(chosen, m.file)
		}
		return chosen
	}
	if got := choose(1, "7", "51"); !slices.Equal(got, []string{"1", "51", "7"}) {
		t.Errorf("with two changed files: %v", got)
	}
	first, second := choose(1, files...), choose(2, files...)
	if len(first) != 2+changedMax || slices.Equal(first, second) {
		t.Errorf("with every file changed, two seeds choose %v and %v", first, second)
	}
	for _, want := range []string{"SKIPPED 97 of 100 mutants,", "of 98 further mutants of changed files"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the report lacks %q:\n%s", want, &out)
		}
	}
}

func TestEmptySelectionFails(t *testing.T) {
	t.Chdir("../..")
	if run(selection{only: "no mutant has these words"}) == nil {
		t.Error("a run of nothing passes")
	}
}
