package compat

import (
	"os/exec"
	"path/filepath"
	"testing"

	"valkey/testenv"
)

// roomForOneBase is a budget that holds the writes of writeJoined, but only one of its bases.
const roomForOneBase = "CONFIG SET kept-max-bytes 150000"

// writeJoined produces a history that is short for lack of room, with a joined AOF and one that continues it. The only
// flush is in the oldest of their parts.
func writeJoined(f *dataFolder) {
	f.start("--aof-keep-replaced-seconds", "2147483647", "--rdbcompression", "no")
	f.run("SETRANGE ballast 100000 x", "CONFIG SET kept-max-bytes 1")
	f.rewrite()
	f.await("aof_history_short:1", "INFO", "persistence")

	f.run(roomForOneBase, "SET kept flushed", "FLUSHALL", "SETRANGE ballast 100000 x")
	f.rewrite()
	f.run("SET kept joined")
	f.rewrite()
	awaitOneBase(f.t, f.server)

	f.run("CONFIG SET kept-max-bytes 1gb", "SET kept continued")
	f.rewrite()
	f.run("CONFIG REWRITE")
	f.record("history", "", stepsOf("GET kept"))
}

func awaitOneBase(t *testing.T, server *testenv.Server) {
	t.Helper()
	testenv.Eventually(t, freezeWait, "the replaced AOFs have one base", func() bool {
		bases, err := filepath.Glob(filepath.Join(server.Dir, "appendonlydir", "replaced", "*", "*.base.rdb"))
		return err == nil && len(bases) == 1
	})
}

// TestReleasedHistoryIsJoined makes the server join a release's replaced AOFs. If it did not understand their marks, it
// would drop the older one.
func TestReleasedHistoryIsJoined(t *testing.T) {
	forEachServed(t, "*/joined/history", func(t *testing.T, server *testenv.Server, _ []step) {
		awaitText(t, server, "aof_history_short:1", "INFO", "persistence")
		succeed(t, server, stepsOf(roomForOneBase))
		awaitOneBase(t, server)
		server.Stop(t)

		dir := t.TempDir()
		out, err := exec.Command(testenv.Ours.Tool(t, "valkey-check-aof"),
			"--before-flush", "last", "--dump", filepath.Join(dir, "dump.rdb"), server.Dir).CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		if got := newConsole(t, testenv.Ours.StartIn(t, dir)).do("GET kept").Str; got != "flushed" {
			testenv.Lost(t, "before the flush the value is %q", got)
		}
	})
}
