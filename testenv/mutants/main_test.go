package main

import "testing"

// TestSeedFindsBrokenReplication runs one mutant (a deliberate bug); only `make mutants` runs the others. The
// simulation runs the data server's real replication logic to show that it keeps replicas equal, so it must catch a bug
// there.
func TestSeedFindsBrokenReplication(t *testing.T) {
	t.Chdir("../..")
	if err := run("a promoted replica names its history"); err != nil {
		t.Fatal(err)
	}
}

// TestListIsCurrent detects a mutant whose original text has changed, without running the mutants.
func TestListIsCurrent(t *testing.T) {
	t.Chdir("../..")
	blocks, err := readLists()
	if err != nil {
		t.Fatal(err)
	}
	for _, block := range blocks {
		m, err := parse(block)
		if err == nil {
			_, err = m.apply()
		}
		if err != nil {
			t.Errorf("%s: %v", m.what, err)
		}
	}
}
