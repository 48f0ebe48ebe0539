package engine_test

import (
	"strings"
	"testing"

	"valkey/frontend/command"
	"valkey/frontend/session/users"
	"valkey/server/commands/connection"
	"valkey/server/commands/info"
	"valkey/server/commands/transactions"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
)

func libraryCommand(name, reply string, categories command.Category) engine.Command {
	return engine.Command{
		Spec: command.Spec{
			Name: name, Arity: -1, Group: command.GroupModule, Module: "m", Library: true, Categories: categories,
		},
		Run: func(c *engine.Call) error {
			c.Reply.Simple(reply)
			return nil
		},
	}
}

// libraryServer returns a server with the commands LOAD, which adds m.write and m.own, and UNLOAD, which removes them.
func libraryServer(t *testing.T) (s *enginetest.Server) {
	t.Helper()
	load, unload := libraryCommand("load", "", 0), libraryCommand("unload", "", 0)
	load.Module, unload.Module = "test", "test"
	load.Run = func(c *engine.Call) error {
		own, err := s.Engine.Cmds.Categories.Add("m", "own")
		if err != nil {
			return err
		}
		c.Reply.OK()
		return s.Engine.AddCommands([]engine.Command{
			libraryCommand("m.write", "wrote", command.CategoryWrite), libraryCommand("m.own", "own", own),
		})
	}
	unload.Run = func(c *engine.Call) error {
		s.Engine.RemoveCommands("m")
		c.Reply.OK()
		return nil
	}
	s = enginetest.New(t, []engine.Command{load, unload}, connection.Commands, transactions.Commands, info.Commands,
		engine.Lift(users.Commands))
	return s
}

func wantReplies(t *testing.T, s *enginetest.Server, callsAndReplies ...string) {
	t.Helper()
	for i := 0; i < len(callsAndReplies); i += 2 {
		call, want := callsAndReplies[i], callsAndReplies[i+1]
		if got := s.Do(strings.Fields(call)...); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", call, got, want)
		}
	}
}

func TestBatchSeesChangesOfTheTable(t *testing.T) {
	s := libraryServer(t)
	var batch []engine.Prepared
	for _, name := range []string{"load", "m.own", "unload", "m.own"} {
		batch = append(batch, engine.Prepared{Client: s.Client("c2"), Argv: [][]byte{[]byte(name)}})
	}
	for _, part := range [][]engine.Prepared{batch[:2], batch[2:]} {
		s.Engine.Prepare(part)
		for i := range part {
			s.Engine.Execute(&part[i])
		}
	}
	if got := string(s.Client("c2").W.Buf); !strings.HasPrefix(got, "+OK\r\n+own\r\n+OK\r\n-ERR unknown command") {
		t.Errorf("got %q", got)
	}
}

func TestUsersFollowTheTable(t *testing.T) {
	s := libraryServer(t)
	wantReplies(t, s,
		"acl setuser writer +@write", "OK", "acl setuser most +@all -@write", "OK", "load", "OK",
		"acl dryrun writer m.write", "OK", "acl dryrun writer m.own", "no permissions",
		"acl dryrun most m.write", "no permissions", "acl dryrun most m.own", "OK",
		"acl setuser writer +@own", "OK", "unload", "OK", "acl cat", "own", "load", "OK",
		"acl dryrun writer m.own", "OK", "acl cat own", "m.own",
		"acl deluser writer", "1", "unload", "OK", "acl cat own", "Unknown category")
}

func TestTransactionsFollowTheTable(t *testing.T) {
	s := libraryServer(t)
	wantReplies(t, s, "load", "OK", "multi", "OK", "m.own", "QUEUED")
	s.Engine.RemoveCommands("m")
	wantReplies(t, s, "exec", "EXECABORT",
		"load", "OK", "multi", "OK", "unload", "QUEUED", "m.own", "QUEUED", "exec", "unknown command 'm.own'",
		"multi", "OK", "ping", "QUEUED", "exec", "PONG")
}

func TestStatisticsFollowTheTable(t *testing.T) {
	s := libraryServer(t)
	s.Engine.NewReader(1, nil) // The reader's per-command counters have to grow as well.
	wantReplies(t, s, "load", "OK", "m.own", "own")
	if err := s.Engine.ReplaceCommand(libraryCommand("m.own", "new", 0)); err != nil {
		t.Fatal(err)
	}
	wantReplies(t, s, "m.own", "new", "info commandstats", "cmdstat_m.own:calls=2,",
		"unload", "OK", "load", "OK", "m.own", "own", "info commandstats", "cmdstat_m.own:calls=1,")
}
