package compat

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

var release = flag.String("release", "", "record what the programs in VALKEY_BIN offer and store as this release")

// surface is the public interface that other programs can rely on. For each subject, such as a command, it holds a set
// of facts, such as its options. A fact is one word, and depends on neither the machine nor timing.
type surface struct {
	facts map[string]map[string]bool
	// implied holds facts that follow from the others, and so are not recorded. With them, a command that accepts more
	// argument counts than in an earlier release still matches that release's record.
	implied map[[2]string]bool
}

func newSurface() *surface {
	return &surface{facts: map[string]map[string]bool{}, implied: map[[2]string]bool{}}
}

func (s *surface) add(subject string, facts ...string) {
	for _, fact := range facts {
		if s.facts[subject] == nil {
			s.facts[subject] = map[string]bool{}
		}
		s.facts[subject][strings.ReplaceAll(fact, " ", "%20")] = true
	}
}

// String returns the surface as it is stored for a release: each line has a subject, a tab and some of its facts.
func (s *surface) String() string {
	const factsPerLine = 12
	var b strings.Builder
	for _, subject := range slices.Sorted(maps.Keys(s.facts)) {
		for some := range slices.Chunk(slices.Sorted(maps.Keys(s.facts[subject])), factsPerLine) {
			fmt.Fprintf(&b, "%s\t%s\n", subject, strings.Join(some, " "))
		}
	}
	return b.String()
}

// lacks returns the facts that an earlier release's recorded surface lists, but that no longer hold in s.
func (s *surface) lacks(record string) (lost []string) {
	for line := range strings.Lines(record) {
		subject, facts, _ := strings.Cut(line, "\t")
		for fact := range strings.FieldsSeq(facts) {
			if !s.facts[subject][fact] && !s.implied[[2]string{subject, fact}] {
				lost = append(lost, subject+": "+fact)
			}
		}
	}
	return lost
}

// corrected lists, for each release, the prefixes of recorded facts that were bugs and may therefore change. The
// changelog announces each correction.
var corrected = map[string][]string{
	"0.3.0": {
		bloomLimit,
		"under Redis's names, reply to ", // That release gave the replies of Valkey's modules.
		// These field names contain "role", which broke scripts that run `INFO | grep role`.
		"reply to INFO: role_epoch", "primary's reply to INFO replication: role_epoch",
		"replica's reply to INFO replication: role_epoch", "sentinel's reply to INFO: sentinel_raft_role",
	},
	"0.4.0": {bloomLimit},
}

// bloomLimit is the recorded default of bf.bloom-memory-usage-limit in earlier releases. It is allowed to change,
// because it refused filters that RedisBloom accepts.
const bloomLimit = "under Redis's names, directive bf.bloom-memory-usage-limit: =134217728"

func isCorrected(file, fact string) bool {
	beginnings := corrected[strings.TrimSuffix(filepath.Base(file), ".txt")]
	return slices.ContainsFunc(beginnings, func(beginning string) bool { return strings.HasPrefix(fact, beginning) })
}

// TestReleasedSurface fails if something that a release had is gone or has changed. Additions pass.
func TestReleasedSurface(t *testing.T) {
	s := newSurface()
	s.probeServers(t)
	f := startFleet(t)
	s.probeFleet(t, f)
	s.probePrograms(t)
	if *release != "" {
		if err := os.WriteFile(filepath.Join("released", *release+".txt"), []byte(s.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	files, err := filepath.Glob("released/*.txt")
	if len(files) == 0 {
		t.Fatal("no release is recorded", err)
	}
	for _, file := range files {
		record, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		lost := func() []string {
			return slices.DeleteFunc(s.lacks(string(record)), func(fact string) bool { return isCorrected(file, fact) })
		}
		// A fleet on a starved machine may show a field late, so it is asked again.
		end := time.Now().Add(exampleWait)
		for len(lost()) > 0 && time.Now().Before(end) {
			s.probeFleet(t, f)
		}
		for _, fact := range lost() {
			t.Errorf("%s has what is gone or has changed: %s", file, fact)
		}
	}
}

func TestASurfaceMayOnlyGrow(t *testing.T) {
	old, now := newSurface(), newSurface()
	old.add("directive", "=a b", "settable")
	now.add("directive", "=a c", "settable", "new")
	old.addArity("wider", 3)
	now.addArity("wider", -2)
	old.addArity("narrower", -2)
	now.addArity("narrower", 2)
	want := []string{"directive: =a%20b", "narrower: arity=-2"}
	if got := now.lacks(old.String()); !slices.Equal(got, want) {
		t.Errorf("lost %q, want %q", got, want)
	}
}
