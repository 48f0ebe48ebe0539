package engine_test

import (
	"strings"
	"testing"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/commands/connection"
	"valkey/server/commands/lists"
	stringfamily "valkey/server/commands/strings"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

func TestYield(t *testing.T) {
	s := enginetest.New(t, []engine.Command{enginetest.Slow}, stringfamily.Commands, transactions.Commands,
		connection.Commands, lists.Commands)
	steps := []struct{ input, want string }{
		{"w: WATCH a", "OK"},
		{"b: BLPOP l 0", ""},
		// The command's first time slice runs at once, as it would at the end of any batch.
		{"SLOW 3 a b", ""},
		{"c2: GET a", "(error) BUSY come back later"},
		{"c2: MULTI", "OK > MULTI > 0 SET a begun > 0 SET b 1700000000000 > EXEC c1 <- (integer) 3"},
		{"c2: DISCARD", "OK"},
		{"w: MULTI", "OK"},
		{"w: EXEC", "(nil)"},
		// A command that yields inside a transaction suspends the whole transaction.
		{"MULTI", "OK"},
		{"SET x 1", "QUEUED"},
		{"SLOW 2 a b", "QUEUED"},
		{"LPUSH l v", "QUEUED"},
		{"EXEC", ""},
		{"w: GET a", "(error) BUSY come back later > MULTI > 0 SET x 1 > 0 SET a begun > 0 SET b 1700000000000" +
			` > 0 LPUSH l v > EXEC > 0 LPOP l b <- ["l", "v"] c1 <- [OK, (integer) 2, (integer) 1]`},
		{"GET b", `"1700000000000"`},
	}
	for _, step := range steps {
		if got := strings.Join(strings.Fields(s.Step("effects", step.input)), " "); got != step.want {
			t.Errorf("%s:\n%s\nwant:\n%s", step.input, got, step.want)
		}
	}
}

// TestYieldReplayed checks that a command of the append-only file yields to other clients during the load at startup,
// but does not yield when another command reloads the file.
func TestYieldReplayed(t *testing.T) {
	replay := func(e *engine.Engine) error {
		argv := enginetest.Words(resp.AppendCommand(nil, "slow", "3", "a", "b"))
		batch := []engine.Prepared{{Client: e.NewReplayClient(), Argv: argv}}
		e.Prepare(batch)
		return e.Replay(&batch[0])
	}
	var s *enginetest.Server
	reload := engine.Command{
		Spec: command.Spec{
			Name: "reload", Group: command.GroupGeneric, Since: "1.0.0", Complexity: "O(N)", Summary: "Reads the file again.",
			Arity: 1, Flags: command.Write | command.TouchesArbitraryKeys | command.DynamicKeys,
		},
		Run: func(c *engine.Call) error {
			err := replay(s.Engine)
			c.Reply.Bool(s.Engine.Busy())
			return err
		},
	}
	s = enginetest.New(t, []engine.Command{enginetest.Slow, reload}, stringfamily.Commands)
	if err := replay(s.Engine); err != nil || !s.Engine.Busy() {
		t.Errorf("at the start: %v, busy: %v", err, s.Engine.Busy())
	}
	for range 3 {
		s.Advance(0)
	}
	if got := s.Do("GET", "b"); got != `"1700000000000"` {
		t.Errorf("got %s", got)
	}
	s.Do("DEL", "b")
	if got := s.Do("RELOAD"); got != "(integer) 0" {
		t.Errorf("below a command it yields: %s", got)
	}
	if got := s.Do("GET", "b"); got != `"1700000000000"` {
		t.Errorf("got %s", got)
	}
}

// TestYieldWithoutClient checks that a suspended command runs to its end even if its client disconnects.
func TestYieldWithoutClient(t *testing.T) {
	s := enginetest.New(t, []engine.Command{enginetest.Slow}, stringfamily.Commands)
	s.Step("run", "c2: SLOW 3 a b")
	s.Engine.Disconnect(s.Client("c2"))
	s.Advance(0)
	s.Advance(0)
	if got := s.Do("GET", "b"); got != `"1700000000000"` {
		t.Errorf("got %s", got)
	}
}
