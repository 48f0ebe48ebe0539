package scripting_test

import (
	gostrings "strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/internal/invariant"
	"valkey/server/commands/connection"
	"valkey/server/commands/hashes"
	"valkey/server/commands/keys"
	"valkey/server/commands/lists"
	"valkey/server/commands/pubsub"
	"valkey/server/commands/scripting"
	"valkey/server/commands/sets"
	"valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine/enginetest"
)

func newServer(t testing.TB) *enginetest.Server {
	t.Helper()
	s := enginetest.New(t, connection.Commands, scripting.Commands, strings.Commands, keys.Commands, hashes.Commands,
		lists.Commands, sets.Commands, transactions.Commands, pubsub.Commands)
	scripting.Open(&s.Engine.Parts)
	return s
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newServer(t)
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string {
			return s.Step(d.Cmd, d.Input)
		})
	})
}

// TestNestedReply checks that a reply that nests too deeply contains an error at the depth limit, and that the
// connection stays usable.
func TestNestedReply(t *testing.T) {
	if invariant.Enabled {
		t.Skip("the checks of invariants do not read so deep a reply")
	}
	s := newServer(t)
	got := s.Do("EVAL", "local t = {} for i = 1, 100000 do t = {t} end return t", "0")
	if !gostrings.HasSuffix(gostrings.TrimRight(got, "]"), "(error) ERR reached lua stack limit") {
		t.Errorf("%.100s", got)
	}
	if got := s.Do("EVAL", "return 1", "0"); got != "(integer) 1" {
		t.Error(got)
	}
}
