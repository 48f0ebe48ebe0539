//go:build e2e

package ha_test

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"valkey/testenv/ha"
)

// TestMovedPrimaryWithNewSentinels looks exactly like a copy that starts during an outage of its original. So the
// sentinels leave the replicas alone, and their advice has to cover both cases.
func TestMovedPrimaryWithNewSentinels(t *testing.T) {
	t.Parallel()
	f := strictFleet{ha.Start(t, ha.Options{Lines: "appendonly yes\nmin-sync-replicas 1\n"}), t}
	primary, _ := f.whole()
	holds(t, primary, "OK", "SET", "key", "before")
	f.must(f.Kill(syscall.SIGKILL, f.Sentinels...))
	replicas := slices.DeleteFunc(slices.Clone(f.Servers), func(n *ha.Node) bool { return n == primary })
	f.must(f.Kill(syscall.SIGTERM, replicas...))
	f.must(f.Kill(syscall.SIGTERM, primary))

	primary.Addr = strings.Replace(primary.Addr, "127.0.0.1", "127.0.0.2", 1)
	f.must(f.Configure(primary, "bind 127.0.0.2"))
	for _, s := range f.Sentinels {
		file := filepath.Join(f.Dir, s.Name, "node.conf")
		f.must(os.RemoveAll(file + ".quorum"))
		lines := "bind 127.0.0.1\nport " + strconv.Itoa(s.Port()) + "\nlogfile " + strconv.Quote(f.Log(s)) + "\n"
		f.must(os.WriteFile(file, []byte(lines+f.Options.Watch(ha.Name, primary)), 0o600))
	}
	f.must(f.Start(f.Servers...))
	f.must(f.Start(f.Sentinels...))

	says(t, f.Sentinels[0], "[sync-copy]", "SENTINEL", "CKQUORUM", ha.Name)
	says(t, f.Sentinels[0], "REPLICAOF "+primary.HostAndPort(), "SENTINEL", "CKQUORUM", ha.Name)
	for _, n := range replicas {
		says(t, n, "OK", "REPLICAOF", "127.0.0.2", primary.Port())
	}
	primary, _ = f.whole()
	holds(t, primary, "before", "GET", "key")
}
