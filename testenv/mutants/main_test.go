package main

import "testing"

// TestSeedFindsBrokenReplication: mutants are run by hand, but for one. The simulation has the data server's decisions
// to show that they keep replicas equal, so a wrong one must not get past its seeds.
func TestSeedFindsBrokenReplication(t *testing.T) {
	t.Chdir("../..")
	if err := run("a promoted replica names its history"); err != nil {
		t.Fatal(err)
	}
}

// TestListIsCurrent finds a mutant whose code has changed, without waiting for somebody to run them all.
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
