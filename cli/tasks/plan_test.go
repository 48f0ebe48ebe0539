package tasks

import (
	"strings"
	"testing"

	"valkey/cli/preflight"
)

func TestCautionStopsOnlyAnOperatorAtATerminal(t *testing.T) {
	for _, terminal := range []bool{false, true} {
		var out strings.Builder
		r := newRunner(Shell{In: strings.NewReader("no\n"), Out: &out, Errs: &out, Terminal: terminal}, settings{})
		p := &plan{result: func() string { return "done" }}
		p.caution(preflight.Findings{{Text: "the shards differ", Doubt: true}})
		if err := r.execute(t.Context(), p); (err != nil) != terminal || !strings.Contains(out.String(), "shards differ") {
			t.Errorf("with terminal=%t: %v\n%s", terminal, err, &out)
		}
	}
}
