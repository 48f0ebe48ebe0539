package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/commands/families"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/server/engine/waiting"
	"valkey/store"
	"valkey/store/lists"
)

// taker returns two commands that block for a list at any of several keys and pop its first element: AWAIT, and
// AWAITGROUP, which like XREADGROUP is also woken when the list is deleted. runs counts their executions.
func taker(runs *int) []engine.Command {
	spec := func(name string) command.Spec {
		return command.Spec{
			Name: name, Group: command.GroupList, Since: "1.0.0", Complexity: "O(1)", Summary: "Waits for a list.",
			Arity: -2, Flags: command.Write | command.Blocking,
			Keys: []command.KeySpec{command.KeyRange(1, -1, 1, command.RW, command.Access|command.Delete)},
			Args: []command.Arg{command.KeyArg("key", 0).Many()},
		}
	}
	run := func(onGone bool) engine.Handler {
		return func(c *engine.Call) error {
			*runs++
			for i := range c.Argv[1:] {
				w, err := c.Write(c.Key(i+1), store.List)
				if err != nil {
					return err
				}
				if !w.Exists() {
					if onGone && c.Retrying() {
						return engine.ErrNoKey
					}
					continue
				}
				if onGone && !c.Retrying() {
					break
				}
				lists.Delete(w.Edit(lists.Kind{}), 0, 1)
				w.Done(configs.NotifyList, "lpop")
				c.Reply.Int(int64(i))
				return nil
			}
			c.Block(engine.BlockOptions{
				Kind: session.BlockKeys, Keys: c.Argv[1:], Type: store.List, OnGone: onGone,
			})
			return nil
		}
	}
	return []engine.Command{{Spec: spec("await"), Run: run(false)}, {Spec: spec("awaitgroup"), Run: run(true)}}
}

func takers(t testing.TB) (s *enginetest.Server, runs *int) {
	t.Helper()
	runs = new(int)
	return enginetest.New(t, append([][]engine.Command{taker(runs)}, families.All()...)...), runs
}

// TestWokenByKind blocks a client for a list, and creates the list in every possible way. A value of another type, or a
// list that is gone when the command ends, must not run the blocked command.
func TestWokenByKind(t *testing.T) {
	const other = "MULTI\nRPUSH k a\nDEL k\nEXEC\nSET k v\nAPPEND k w\nINCR n\nDEL k\nSET other v\nRENAME other k\n" +
		"SET k v\nSWAPDB 0 1\nSWAPDB 0 1\nDEL k"
	for name, script := range map[string]string{
		"created": "RPUSH k a", "renamed": "RPUSH l a\nRENAME l k", "copied": "RPUSH l a\nCOPY l k",
		"over a string": "SET k v\nRPUSH l a\nCOPY l k REPLACE",
		"moved":         "SELECT 1\nRPUSH k a\nMOVE k 0", "swapped": "SELECT 1\nRPUSH k a\nSWAPDB 0 1",
		"restored": `RESTORE k 0 "\x01\x01\x01a\x0b\x00\x00\x00\x00\x00\x00\x00\x00\x00"`,
		"in EXEC":  "MULTI\nRPUSH k a\nSET n 1\nEXEC",
	} {
		t.Run(name, func(t *testing.T) {
			s, runs := takers(t)
			s.Engine.Switches.SkipChecksums = true
			s.Step("run", "w: AWAIT no k k")
			if out := s.Step("run", other); *runs != 1 || strings.Contains(out, "w <-") {
				t.Fatalf("%d runs without a list: %s", *runs, out)
			}
			if out := s.Step("run", script); *runs != 2 || !strings.Contains(out, "w <- (integer) 1") {
				t.Errorf("%d runs: %s", *runs, out)
			}
			if n := s.Engine.Waiting.Counts(); n != (waiting.Counts{}) {
				t.Errorf("left: %+v", n)
			}
		})
	}
}

// TestKeysAreCountedOnce checks that a key counts once, even if clients wait for different types at it.
func TestKeysAreCountedOnce(t *testing.T) {
	s, _ := takers(t)
	s.Step("run", "a: AWAIT k\nb: XREAD BLOCK 1000 STREAMS k 0\nc: XREAD BLOCK 1000 STREAMS k l 0 0")
	if n := s.Engine.Waiting.Counts().Keys; n != 2 {
		t.Errorf("%d keys, want 2", n)
	}
	s.Step("advance", "2s")
	if n := s.Engine.Waiting.Counts().Keys; n != 1 {
		t.Errorf("%d keys when two clients have gone, want 1", n)
	}
}

// TestWokenByTheEnd checks that a blocked client can ask to be woken when its list is deleted or overwritten, too.
func TestWokenByTheEnd(t *testing.T) {
	const gone, other = "w <- (error) ERR no such key", "w <- (error) WRONGTYPE"
	for script, want := range map[string]string{
		"DEL k": gone, "UNLINK k": gone, "LPOP k": gone, "FLUSHALL": gone, "FLUSHDB ASYNC": gone, "RENAME k l": gone,
		"MOVE k 1": gone, "SWAPDB 0 1": gone, "SET k v": other, "SET l v\nRENAME l k": other, "PEXPIRE k 10": gone,
	} {
		t.Run(script, func(t *testing.T) {
			s, runs := takers(t)
			s.Step("run", "RPUSH k a\nv: AWAIT l\nw: AWAITGROUP k\nSET other v\nDEL other")
			if n := s.Engine.Waiting.Counts(); *runs != 2 || n.Keys != 2 || n.KeysOnGone != 1 {
				t.Fatalf("%d runs, %+v", *runs, n)
			}
			out := s.Step("run", script) + s.Step("advance", "1s")
			if !strings.Contains(out, want) {
				t.Errorf("%q, want %q", out, want)
			}
			if s.Engine.Waiting.Counts().KeysOnGone != 0 {
				t.Error("the key's end is still waited for")
			}
		})
	}
}

// TestServedInOrder checks that blocked clients are served in order of arrival, and that none is retried once the list
// is empty.
func TestServedInOrder(t *testing.T) {
	s, runs := takers(t)
	s.Step("run", "a: AWAIT k\nb: AWAIT l k\nc: AWAIT k\nd: AWAIT k")
	s.Engine.Disconnect(s.Client("a"))
	*runs = 0
	if got, want := s.Step("run", "RPUSH k 1 2"), "(integer) 2\nb <- (integer) 1\nc <- (integer) 0\n"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if *runs != 2 {
		t.Errorf("%d commands ran for two elements", *runs)
	}
}

// TestServedDuringAPause checks that a blocked command that is woken during a pause runs only when the pause ends.
func TestServedDuringAPause(t *testing.T) {
	s, _ := takers(t)
	s.Step("run", "w: AWAIT k\nMULTI\nRPUSH k 1\nCLIENT PAUSE 1000 WRITE")
	if got := s.Step("run", "EXEC"); strings.Contains(got, "w <-") {
		t.Errorf("served during a pause: %s", got)
	}
	if got := s.Step("advance", "2s"); got != "w <- (integer) 0\n" {
		t.Errorf("after the pause: %q", got)
	}
}

// TestNoWaitInTransactions checks that a blocking command in EXEC gets its timeout reply at once.
func TestNoWaitInTransactions(t *testing.T) {
	s, _ := takers(t)
	if got := s.Step("run", "MULTI\nAWAIT k\nEXEC"); !strings.HasSuffix(got, "[(nil)]\n") {
		t.Errorf("got %q", got)
	}
}

// BenchmarkWaiters blocks 100,000 clients, all on one key or each on its own. In each iteration, one client leaves or
// is served, and then blocks again.
func BenchmarkWaiters(b *testing.B) {
	const waiters = 100_000
	for _, keys := range []int{1, waiters} {
		s, _ := takers(b)
		clients := make([]*session.Client, waiters)
		key := func(i int) []byte { return fmt.Appendf(nil, "k%d", i%keys) }
		await := func(i int) {
			clients[i].W.Buf = clients[i].W.Buf[:0]
			s.Exec(clients[i], [][]byte{[]byte("AWAIT"), key(i)})
		}
		for i := range clients {
			clients[i] = &session.Client{}
			s.Engine.Front.Connect(clients[i])
			await(i)
		}
		served := 0
		b.Run(fmt.Sprintf("served/keys=%d", keys), func(b *testing.B) {
			pusher := s.Client("pusher")
			for b.Loop() {
				s.Exec(pusher, [][]byte{[]byte("RPUSH"), key(served), []byte("v")})
				pusher.W.Buf = pusher.W.Buf[:0]
				await(served)
				served = (served + 1) % waiters
			}
		})
		b.Run(fmt.Sprintf("leaving/keys=%d", keys), func(b *testing.B) {
			for i := 0; b.Loop(); i++ {
				at := i * 7919 % waiters
				s.Engine.Unblock(clients[at], nil)
				await(at)
			}
		})
		if n := s.Engine.Waiting.Counts().Clients; n != waiters {
			b.Fatalf("%d clients wait", n)
		}
	}
}

// TestUnblockedWithAnError checks that a wait ended by CLIENT UNBLOCK ERROR counts as a rejected call.
func TestUnblockedWithAnError(t *testing.T) {
	s, _ := takers(t)
	s.Step("run", "w: AWAIT k")
	s.Do("CLIENT", "UNBLOCK", fmt.Sprint(s.Client("w").ID), "ERROR")
	entry, _ := s.Engine.Cmds.Lookup([][]byte{[]byte("await")})
	if c := s.Engine.Metrics.Of(entry.ID); c.Calls != 1 || c.Rejected != 1 || c.Failed != 0 {
		t.Errorf("%d calls, %d rejected, %d failed", c.Calls, c.Rejected, c.Failed)
	}
}
