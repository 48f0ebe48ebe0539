//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// copyOver writes into a file of the server's folder as cp does, which keeps the inode.
func copyOver(t *testing.T, name string) {
	t.Helper()
	must(t, os.WriteFile(name, []byte("a backup"), 0o600))
}

func baseFile(t *testing.T, s *testenv.Server) string {
	t.Helper()
	names, _ := filepath.Glob(s.Dir + "/appendonlydir/*.base.rdb")
	if len(names) != 1 {
		t.Fatalf("the bases are %q", names)
	}
	return names[0]
}

func TestOverwrittenDumpLeavesTheBaseOfAFullSync(t *testing.T) {
	t.Parallel()
	primary, s := testenv.Start(t, atOnce...), testenv.Start(t, "--appendonly", "yes", "--save", "")
	primary.Client(t).Do("SET", "k", "synced")
	c := s.Client(t)
	testenv.Follow(t, c, primary.Addr)
	testenv.Linked(t, c)
	awaitReply(t, c, "aof_rewrite_in_progress:0", "INFO", "persistence")
	s.Kill()
	copyOver(t, s.Dir+"/dump.rdb")
	s.Launch(t)
	kept(t, s.Client(t).Do("GET", "k"), "synced")
}

func TestStartPartsTheLinksOfABase(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		link, appendonly, disk string
		replaced               bool
	}{
		{"dump.rdb", "yes", "3m", false}, // This disk has no room for a copy.
		{"appendonly.aof", "yes", "3m", false},
		{"dump.rdb", "no", "20m", false},
		{"dump.rdb", "yes", "20m", true},
	} {
		s := testenv.Ours.StartIn(t, testenv.SmallDisk(t, c.disk), append([]string{"--rdbcompression", "no"}, withPast...)...)
		client, link := s.Client(t), filepath.Join(s.Dir, c.link)
		client.Do("SETRANGE", "k", 2<<20, "v")
		rewriteLog(t, client)
		name := baseFile(t, s)
		must(t, os.Link(name, link))
		if c.replaced {
			rewriteLog(t, client)
			names, _ := filepath.Glob(s.Dir + "/appendonlydir/replaced/*/" + filepath.Base(name))
			name = strings.Join(names, "")
		}
		s.Kill()
		next := testenv.Ours.StartIn(t, s.Dir, "--appendonly", c.appendonly, "--aof-keep-replaced-seconds", "3600")
		kept(t, next.Client(t).Do("GETRANGE", "k", -1, -1), "v")
		next.Kill()
		if _, err := os.Stat(link); err != nil && c.appendonly == "no" {
			testenv.Lost(t, "the file that was loaded is gone: %v", err)
		}
		copyOver(t, link)
		if info, err := os.Stat(name); err != nil || info.Size() < 2<<20 {
			testenv.Lost(t, "%+v: the base is overwritten (%v)", c, err)
		}
	}
}

func TestDumpThatIsSetAsideStaysInPlace(t *testing.T) {
	t.Parallel()
	for disk, hasRoom := range map[string]bool{"20m": true, "4m": false} {
		first := testenv.Ours.StartIn(t, testenv.SmallDisk(t, disk), "--rdbcompression", "no")
		first.Client(t).Pipeline([]any{"SETRANGE", "k", 3 << 19, "v"}, []any{"SAVE"})
		first.Kill()
		s := testenv.Ours.StartIn(t, first.Dir, "--appendonly", "yes")
		_, err := os.Stat(s.Dir + "/dump.rdb")
		must(t, err)
		if hasRoom {
			copyOver(t, s.Dir+"/dump.rdb")
		}
		kept(t, revived(t, s, onlyItem(t, s, "unloaded", "dump.rdb")).Do("GETRANGE", "k", -1, -1), "v")
	}
}
