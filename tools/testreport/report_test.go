package main

import (
	"encoding/json"
	"strings"
	"testing"
)

// event is a line of `go test -json`.
type event struct {
	Action, Package, Test, Output string
}

func reportOf(t *testing.T, list string, events ...event) (printed string, unlisted int) {
	t.Helper()
	var in, out strings.Builder
	for _, e := range events {
		if err := json.NewEncoder(&in).Encode(e); err != nil {
			t.Fatal(err)
		}
	}
	listed, err := parseList(list, "e2e")
	if err != nil {
		t.Fatal(err)
	}
	r, err := readReport(strings.NewReader(in.String()), &out)
	if err != nil {
		t.Fatal(err)
	}
	unlisted = r.summarize(listed)
	return out.String(), unlisted
}

func TestSkipIsListedByTierFolderAndReason(t *testing.T) {
	for list, want := range map[string]int{
		"test,e2e store no disk":    0,
		"e2e store/mem disk":        0,
		"test store no disk":        1,
		"e2e sto no disk":           1,
		"e2e store an earlier line": 1,
		"# e2e store no disk":       1,
	} {
		printed, unlisted := reportOf(t, list,
			event{"output", "valkey/store/mem", "TestA", "    a_test.go:3: an earlier line\n"},
			event{"output", "valkey/store/mem", "TestA", "    a_test.go:9: no disk here\n"},
			event{"output", "valkey/store/mem", "TestA", "--- SKIP: TestA (0.00s)\n"},
			event{"skip", "valkey/store/mem", "TestA", ""})
		if unlisted != want || !strings.Contains(printed, "in store/mem: no disk here (TestA)\n") {
			t.Errorf("with %q: %d unlisted, want %d; printed:\n%s", list, unlisted, want, printed)
		}
	}
}

func TestOnlyFailuresShowTheirOutput(t *testing.T) {
	got, _ := reportOf(t, "",
		event{"build-output", "", "", "b.go:1: undefined: x\n"},
		event{"output", "a", "TestGood", "noise\n"},
		event{"pass", "a", "TestGood", ""},
		event{"output", "a", "", "PASS\n"},
		event{"output", "a", "", "ok a\n"},
		event{"pass", "a", "", ""},
		event{"output", "c", "TestBad", "=== RUN TestBad\n"},
		event{"output", "c", "TestBad", "got 1\n"},
		event{"artifacts", "c", "TestBad", ""},
		event{"fail", "c", "TestBad", ""},
		event{"output", "c", "TestHung", "panic: test timed out\n"},
		event{"output", "c", "", "FAIL c\n"},
		event{"fail", "c", "", ""})
	const want = "b.go:1: undefined: x\nok a\ngot 1\npanic: test timed out\nFAIL c\n1 passed, 2 failed, 0 skipped\n"
	if got != want {
		t.Errorf("got:\n%s\nwant:\n%s", got, want)
	}
}

func TestList(t *testing.T) {
	if _, err := parseList(skipList, "test"); err != nil {
		t.Error(err)
	}
	if _, err := parseList("test store", "e2e"); err == nil {
		t.Error("a line without a reason was accepted")
	}
}
