//go:build compat

package interop

import (
	"os"
	"path/filepath"
	"testing"

	"valkey/testenv"
)

// Redis before 7.0 puts its cached scripts into the snapshot for a replica.
func TestScriptsInASnapshotAreCached(t *testing.T) {
	dir := t.TempDir()
	const dump = "REDIS0009\xfa\x03lua\x08return 1\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	if err := os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(dump), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testenv.Ours.StartIn(t, dir).Client(t)
	if got := c.Do("EVALSHA", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", 0); got != int64(1) {
		t.Errorf("EVALSHA answers %v", got)
	}
}
