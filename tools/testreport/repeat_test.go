package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

// subject is the source of a test package. Its TestOnce behaves as the environment variable FIRST says on its first
// run, and as SECOND says on its second. Each test appends its name to the file "runs".
const subject = `package subject

import (
	"os"
	"strings"
	"testing"
)

func record(t *testing.T) (earlier int) {
	runs, _ := os.ReadFile("runs")
	os.WriteFile("runs", append(runs, t.Name()+" "...), 0o600)
	return strings.Count(string(runs), t.Name()+" ")
}

func TestOnceMore(t *testing.T) { record(t) }

func TestOnce(t *testing.T) {
	order := os.Getenv([]string{"FIRST", "SECOND"}[record(t)])
	t.Run("part", func(t *testing.T) {
		switch order {
		case "":
		case "skip":
			t.Skip()
		case "crash":
			panic("on purpose")
		case "exit":
			os.Exit(1)
		default:
			os.WriteFile(t.ArtifactDir()+"/server.log", []byte(order), 0o600)
			t.Error(order)
		}
	})
}
`

func TestRepeat(t *testing.T) {
	const once, twice = "TestOnceMore TestOnce ", "TestOnceMore TestOnce TestOnce "
	const processes, stalled = "testenv/e2e", "no answer in time"
	root := t.TempDir()
	t.Chdir(root)
	write(t, "go.mod", "module valkey\n\ngo 1.27\n")
	for _, c := range []struct {
		name, pkg, first, second string
		runs, refusal            string
	}{
		{"passes", processes, "", "", once, ""},
		{"flaky", processes, stalled, "", twice, ""},
		{"a lost connection in a log", processes, "log:\nConnection lost", "", twice, ""},
		{"fails twice", processes, stalled, stalled, twice, "failed twice"},
		{"skips in the repeat", processes, stalled, "skip", twice, "skipped in its repeat"},
		{"deterministic", "store", stalled, "", once, "no test of real processes"},
		{"marked loss", processes, testenv.LostData + ": 3 keys", "", once, "lost data"},
		{"unmarked loss", processes, "3 writes were lost", "", once, "lost data"},
		{"race", processes, "log:\nWARNING: DATA RACE", "", once, "a data race"},
		{"panic of a server", processes, "log:\npanic: BUG", "", once, "a panic"},
		{"panic of the test", processes, "crash", "", once, "a panic"},
		{"unfinished", processes, "exit", "", once, "outside a finished test"},
	} {
		t.Run(c.name, func(t *testing.T) {
			write(t, filepath.Join(c.pkg, "subject_test.go"), subject)
			write(t, filepath.Join(c.pkg, "runs"), "")
			t.Setenv("FIRST", c.first)
			t.Setenv("SECOND", c.second)
			var out strings.Builder
			logs := t.TempDir()
			tier := tier{name: "e2e", logs: logs, out: &out}
			tier.flags, tier.packages = splitArguments([]string{"-vet=off", "-count=1", "./" + c.pkg})

			err := tier.run()
			if (err == nil) != (c.refusal == "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("the run ends with %v, want %q:\n%s", err, c.refusal, &out)
			}
			if runs, _ := os.ReadFile(filepath.Join(c.pkg, "runs")); string(runs) != c.runs {
				t.Errorf("these tests ran: %s; want %s", runs, c.runs)
			}
			flaky := c.runs == twice && c.refusal == ""
			if strings.Contains(out.String(), "!!! FLAKY testenv/e2e TestOnce:") != flaky {
				t.Errorf("flaky is %t, and the report says:\n%s", flaky, &out)
			}
			if flaky && !slices.Contains(contents(t, logs), c.first) {
				t.Error("the log of the first run is gone")
			}
		})
	}
}

func TestBuildFailureIsNotRepeated(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "go.mod", "module valkey\n\ngo 1.27\n")
	write(t, "testenv/e2e/a_test.go", "package e2e\n\nvar _ = undefined\n")
	var out strings.Builder
	tier := tier{name: "e2e", flags: []string{"-vet=off"}, packages: []string{"./..."}, out: &out}
	if err := tier.run(); err == nil || !strings.Contains(err.Error(), "did not build") {
		t.Errorf("the run ends with %v:\n%s", err, &out)
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// contents returns the text of every file below a folder.
func contents(t *testing.T, folder string) (texts []string) {
	t.Helper()
	err := filepath.WalkDir(folder, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		texts = append(texts, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}
