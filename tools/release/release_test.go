package main

import (
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"valkey/internal/version"
)

const earlierEntries = "## 0.9.0 (2026-01-01)\n\n- Old.\n"

// scratch is a test repository at release 0.9.0. Only git really runs in it; other commands are faked.
type scratch struct {
	releaser
	t   *testing.T
	ran []string
}

func newScratch(t *testing.T) *scratch {
	t.Helper()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip("SKIPPED: no git here")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	s := &scratch{t: t}
	s.releaser = releaser{root: t.TempDir(), out: io.Discard, today: time.Date(2027, 2, 3, 0, 0, 0, 0, time.UTC)}
	s.run = func(_ string, words ...string) error {
		s.ran = append(s.ran, strings.Join(words, " "))
		return nil
	}
	s.git("init")
	s.git("config", "user.name", "test")
	s.git("config", "user.email", "test@example.invalid")
	s.put(versionFile, "0.9.0\n")
	s.put(chartFile, "apiVersion: v2\nversion: 0.9.0\nappVersion: \"0.9.0\"\n")
	s.put(goldenNext, "# Next.\nf/a 2 aa\n")
	s.commitFile(changelogFile, "# Changes\n\n## Unreleased\n\n### New\n\n- New.\n\n"+earlierEntries)
	return s
}

func (s *scratch) git(args ...string) string {
	s.t.Helper()
	out, err := git(s.root, args...)
	if err != nil {
		s.t.Fatal(err)
	}
	return out
}

func (s *scratch) put(file, text string) {
	s.t.Helper()
	name := filepath.Join(s.root, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *scratch) commitFile(file, text string) {
	s.t.Helper()
	s.put(file, text)
	s.git("add", "--all")
	s.git("commit", "-m", file)
}

func (s *scratch) want(file, want string) {
	s.t.Helper()
	if got, err := os.ReadFile(filepath.Join(s.root, file)); err != nil || string(got) != want {
		s.t.Errorf("%s has %q, not %q (%v)", file, got, want, err)
	}
}

// state returns the commit of each worktree, and the uncommitted changes.
func (s *scratch) state() string { return s.git("worktree", "list") + s.git("status", "--porcelain") }

func (s *scratch) failAt(word string) {
	s.run = func(_ string, words ...string) error {
		if slices.Contains(words, word) {
			return errors.New("it failed")
		}
		return nil
	}
}

func TestRelease(t *testing.T) {
	s := newScratch(t)
	if err := s.release("0.10.0"); err != nil {
		t.Fatal(err)
	}
	s.want(versionFile, "0.10.0\n")
	s.want(chartFile, "apiVersion: v2\nversion: 0.10.0\nappVersion: \"0.10.0\"\n")
	s.want(changelogFile, "# Changes\n\n## Unreleased\n\n## 0.10.0 (2027-02-03)\n\n### New\n\n- New.\n\n"+earlierEntries)
	s.want(goldenNext, "# Next.\n")
	s.want(goldenFolder+"0.10.0.txt",
		"# Written by release 0.10.0, where it differs from the release before. Never edit.\nf/a 2 aa\n")
	if got := s.git("log", "-1", "--format=%s") + s.git("status", "--porcelain"); got != "version: release 0.10.0" {
		t.Errorf("the last commit and the changes are %q", got)
	}
	order := regexp.MustCompile(`(?s)^go build.*-release 0\.10\.0\n.*FoldersOfReleases.*make packages$`)
	if ran := strings.Join(s.ran, "\n"); !order.MatchString(ran) {
		t.Errorf("it ran:\n%s", ran)
	}
	if err := s.release("0.11.0"); err == nil || !strings.Contains(err.Error(), "is empty") {
		t.Errorf("a release without changes: %v", err)
	}
}

func TestRefusalChangesNothing(t *testing.T) {
	nothing := func(*scratch) {}
	for name, c := range map[string]struct {
		number  string
		prepare func(*scratch)
		want    string
	}{
		"the same version":   {"0.9.0", nothing, "not later than the last release, 0.9.0"},
		"an earlier version": {"0.8.10", nothing, "not later"},
		"no version":         {"v1.0.0", nothing, "not a version"},
		"a changed file":     {"1.0.0", func(s *scratch) { s.put(chartFile, "") }, "not committed:\n M " + chartFile},
		"a new file":         {"1.0.0", func(s *scratch) { s.put("new", "") }, "not committed:\n?? new"},
		"only headings": {"1.0.0", func(s *scratch) {
			s.commitFile(changelogFile, "# Changes\n\n## Unreleased\n\n### New\n\n"+earlierEntries)
		}, "is empty"},
		"no section":         {"1.0.0", func(s *scratch) { s.commitFile(changelogFile, earlierEntries) }, "no section"},
		"frozen before":      {"1.0.0", func(s *scratch) { s.commitFile(goldenFolder+"1.0.0.txt", "") }, "never changes"},
		"a failed recording": {"1.0.0", func(s *scratch) { s.failAt("-release") }, "nothing was changed"},
		"a failed test":      {"1.0.0", func(s *scratch) { s.failAt("./sentinel") }, "nothing was changed"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScratch(t)
			c.prepare(s)
			before := s.state()
			if err := s.release(c.number); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("the error is %v", err)
			}
			if after := s.state(); after != before {
				t.Errorf("%s\nhas become\n%s", before, after)
			}
		})
	}
}

func TestEarlierReleaseGetsOnlyItsGoldenLines(t *testing.T) {
	s := newScratch(t)
	s.commitFile(goldenNext, "# Next.\nf/a 2 aa\nf/b 3 bb\n")
	if err := s.freezeEarlier("0.9.0", "HEAD~1"); err != nil {
		t.Fatal(err)
	}
	s.want(goldenNext, "# Next.\nf/b 3 bb\n")
	s.want(goldenFolder+"0.9.0.txt",
		"# Written by release 0.9.0, where it differs from the release before. Never edit.\nf/a 2 aa\n")
}

// TestEveryReleaseIsFrozen checks that every release in the changelog has a date and its recorded files for
// compatibility tests. A release that was made by hand lacks them.
func TestEveryReleaseIsFrozen(t *testing.T) {
	const root = "../.."
	changelog, err := os.ReadFile(filepath.Join(root, changelogFile))
	if err != nil {
		t.Fatal(err)
	}
	headings := regexp.MustCompile(`(?m)^## (\d\S*)(.*)`).FindAllStringSubmatch(string(changelog), -1)
	if len(headings) == 0 || headings[0][1] != version.Release() {
		t.Fatalf("the version is %s, and the changelog has %q", version.Release(), headings)
	}
	dated := regexp.MustCompile(`^ \(\d{4}-\d\d-\d\d`)
	for _, heading := range headings {
		number := heading[1]
		if !dated.MatchString(heading[2]) {
			t.Errorf("%s has no date", number)
		}
		for _, path := range frozenPaths(number) {
			// The first two releases recorded only the sentinels' formats for compatibility tests.
			excused := (number == "0.1.0" || number == "0.2.0") && strings.HasPrefix(path, "testenv/")
			if _, err := os.Stat(filepath.Join(root, path)); err != nil && !excused {
				t.Errorf("%s is not frozen: %v", number, err)
			}
		}
	}
}
