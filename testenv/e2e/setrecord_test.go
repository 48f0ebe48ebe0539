//go:build e2e

package e2e

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// TestStrictUnreadableSetEndsTheDataID checks that a server which cannot read the in-sync set in its AOF takes a new
// data id, so that no set names it any longer. The file's checksums are hidden, or they would report the damage first.
func TestStrictUnreadableSetEndsTheDataID(t *testing.T) {
	t.Parallel()
	for name, readable := range map[string]bool{"readable": true, "unreadable": false} {
		t.Run(name, func(t *testing.T) {
			a, b, c := strictTrio(t, "--appendonly", "yes", "--appendfsync", "always")
			begins(t, a.Client(t).Do("SET", "k", "v"), "OK")
			c.Kill()
			for _, n := range []*strictNode{b, a} {
				before := n.ask()
				n.Kill()
				n.replaceInLog("#CK:", "#XX:")
				if !readable {
					number := before.Last.Number.String()
					n.replaceInLog(" "+number+";", " x"+number[1:]+";")
				}
				n.Launch(t)
				n.admin = n.Client(t)
				if r := n.ask(); (r.Data == before.Data) != readable {
					t.Errorf("%v became %v", before, r)
				}
			}
		})
	}
}

// replaceInLog replaces a text throughout the last part of a stopped server's AOF, which must contain it.
func (n *strictNode) replaceInLog(old, with string) {
	parts, _ := filepath.Glob(filepath.Join(n.Dir, "appendonlydir", "*.incr.aof")) // the pattern is valid
	last := slices.Max(parts)
	data, err := os.ReadFile(last)
	if err != nil || !bytes.Contains(data, []byte(old)) {
		n.t.Fatalf("no %q in %q: %v", old, data, err)
	}
	if err := os.WriteFile(last, bytes.ReplaceAll(data, []byte(old), []byte(with)), 0o600); err != nil {
		n.t.Fatal(err)
	}
}
