// Command mutants breaks the code on purpose, one line at a time, and requires a named test to fail for each such
// mutant: a test that cannot fail protects nothing. The tree is not modified; the compiler gets the broken file as an
// overlay.
//
// The lists are the .txt files in this folder. A mutant has four parts: a description, the file, the original text (-)
// with its replacement (+), and the test. The original text must occur exactly once, so that a change to that code is
// noticed. Run it by `make mutants`. To run only some mutants, pass part of a description, or the name of one of the
// simulation's checks. With -part it runs a share, and some more whose files have changed since the last release.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"valkey/testenv/part"
)

const (
	lists = "testenv/mutants/*.txt"
	// cgoPackage is the module host, which has neither code nor tests without cgo. Its mutants need a C compiler.
	cgoPackage = "server/modhost/"
)

// mutant is a deliberate bug that a test must catch: one entry of the .txt lists in this folder.
type mutant struct {
	what, file string
	old, new   []string
	// test holds the arguments of go test.
	test []string
}

func main() {
	var s selection
	flag.Var(&s.share, "part", part.Usage)
	flag.Uint64Var(&s.seed, "seed", 1, "with -part: chooses among the mutants of changed files, if they are too many")
	flag.Parse()
	s.only = strings.Join(flag.Args(), " ")
	var err error
	if s.changed, err = changedFiles(); err != nil {
		fmt.Println("mutants: no file counts as changed, because git cannot tell:", err)
	}
	if err := run(s); err != nil {
		fmt.Fprintln(os.Stderr, "mutants:", err)
		os.Exit(1)
	}
}

// readLists returns every mutant.
func readLists() (all []mutant, err error) {
	files, _ := filepath.Glob(lists) // the pattern is well formed
	if len(files) == 0 {
		return nil, fmt.Errorf("no file matches %s: run it at the root of the repository", lists)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for block := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n\n") {
			m, err := parse(block)
			if err != nil {
				return nil, err
			}
			all = append(all, m)
		}
	}
	return all, nil
}

func run(s selection) error {
	all, err := readLists()
	if err != nil {
		return err
	}
	chosen := s.choose(os.Stdout, all)
	if len(chosen) == 0 {
		return errors.New("none is selected")
	}
	var bad atomic.Int64
	var running sync.WaitGroup
	// Linking and simulating take most of a mutant's time, and use one core.
	cores := make(chan struct{}, runtime.GOMAXPROCS(0))
	for _, m := range chosen {
		cores <- struct{}{}
		running.Go(func() {
			defer func() { <-cores }()
			began, verdict := time.Now(), "caught"
			if err := m.try(); err != nil {
				bad.Add(1)
				verdict = err.Error()
			}
			fmt.Printf("%-70s %5.1fs  %s\n", m.what, time.Since(began).Seconds(), verdict)
		})
	}
	running.Wait()
	if bad.Load() > 0 {
		return fmt.Errorf("%d not caught", bad.Load())
	}
	return nil
}

func parse(block string) (m mutant, err error) {
	for i, line := range strings.Split(block, "\n") {
		switch {
		case i == 0:
			m.what = line
		case i == 1:
			m.file = line
		case strings.HasPrefix(line, "- "):
			m.old = append(m.old, line[2:])
		case strings.HasPrefix(line, "+ "):
			m.new = append(m.new, line[2:])
		default:
			m.test = strings.Fields(line)
		}
	}
	if len(m.old) == 0 || len(m.test) == 0 {
		return m, fmt.Errorf("%q is not whole", m.what)
	}
	return m, nil
}

// check returns the name of the simulation check that must catch the mutant, or "" if any failure will do.
func (m *mutant) check() string { return m.option("-only") }

// option returns the value of one of the test's flags, or "".
func (m *mutant) option(name string) string {
	if i := slices.Index(m.test, name); i >= 0 && i+1 < len(m.test) {
		return m.test[i+1]
	}
	return ""
}

// apply returns the mutant's file with the fault in it.
func (m *mutant) apply() ([]byte, error) {
	source, err := os.ReadFile(m.file)
	if err != nil {
		return nil, err
	}
	old := strings.Join(m.old, "\n")
	if n := strings.Count(string(source), old); n != 1 {
		return nil, fmt.Errorf("the text is %d times in %s", n, m.file)
	}
	return []byte(strings.Replace(string(source), old, strings.Join(m.new, "\n"), 1)), nil
}

// try runs the test on the broken code. An error says why the mutant is not caught.
func (m *mutant) try() error {
	source, err := m.apply()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "mutant")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary folder that stays does no harm
	broken, overlay := filepath.Join(dir, "broken.go"), filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(broken, source, 0o600); err != nil {
		return err
	}
	where, err := filepath.Abs(m.file)
	if err != nil {
		return err
	}
	plan, err := json.Marshal(map[string]map[string]string{"Replace": {where: broken}})
	if err != nil {
		return err
	}
	if err := os.WriteFile(overlay, plan, 0o600); err != nil {
		return err
	}
	flags, err := exec.Command("go", "env", "GOFLAGS").Output()
	if err != nil {
		return err
	}
	test := exec.Command("go", append([]string{"test", "-count=1", "-vet=off", "-failfast"}, m.test...)...)
	if i := slices.Index(test.Args, "-tags"); i >= 0 {
		// Without the Makefile's tags, all that imports net is compiled again.
		test.Args[i+1] += "," + os.Getenv("VALKEY_TAGS")
	}
	// Pass the overlay in the environment, so that the programs which a test builds have the fault too.
	test.Env = append(os.Environ(), "GOFLAGS="+strings.TrimSpace(string(flags))+" -pgo=off -overlay="+overlay)
	if strings.HasPrefix(m.file, cgoPackage) {
		test.Env = append(test.Env, "CGO_ENABLED=1")
	}
	out, err := test.CombinedOutput()
	switch text := string(out); {
	case err == nil:
		return errors.New("SURVIVES")
	case m.check() != "" && !strings.Contains(text, ": "+m.check()+": "):
		return fmt.Errorf("it fails, but not by %s: %.300s", m.check(), text)
	case strings.Contains(text, "--- FAIL") || strings.Contains(text, "panic: "):
		return nil
	default:
		return fmt.Errorf("no test ran: %.300s", text)
	}
}
