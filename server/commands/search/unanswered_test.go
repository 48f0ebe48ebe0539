package search

import (
	"fmt"
	"slices"
	"testing"

	"valkey/frontend/session"
	"valkey/internal/golden"
)

// AOFs hold these notes, and the replicas of other releases read them.
func TestGoldenNotesOfUnansweredChanges(t *testing.T) {
	want := unanswered{by: session.Identity{Process: 7, ID: 12}, command: "0a1b2c3d", name: "an index", reply: "+OK\r\n"}
	golden.Check(t, "unanswered/begun", 1,
		fmt.Appendf(nil, begunFormat, want.by.Process, want.by.ID, want.command, want.name, want.reply))
	golden.Check(t, "unanswered/answered", 1, fmt.Appendf(nil, answeredFormat, want.by.Process, want.by.ID))

	var m module
	m.applyNote(string(golden.Bytes(t, "unanswered/begun", 1)))
	if !slices.Equal(m.unanswered, []unanswered{want}) {
		t.Errorf("after the first note, the unanswered changes are %v", m.unanswered)
	}
	m.applyNote(string(golden.Bytes(t, "unanswered/answered", 1)))
	if len(m.unanswered) != 0 {
		t.Errorf("after the second note, the unanswered changes are %v", m.unanswered)
	}
}
