//go:build e2e

package e2e

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// TestFleetToolKeepsItsArchiver runs the tool behind `make up ARCHIVE=`.
func TestFleetToolKeepsItsArchiver(t *testing.T) {
	t.Parallel()
	dir, archive := filepath.Join(t.TempDir(), "fleet"), t.TempDir()
	bin := filepath.Dir(testenv.Ours.Tool(t, "valkey-archive"))
	prints := func(want string, args ...string) {
		t.Helper()
		tool := []string{"run", "../../tools/fleet", "-shipped", "-bin", bin, "-dir", dir, "-port", "7579"}
		if out, err := exec.Command("go", append(tool, args...)...).CombinedOutput(); !strings.Contains(string(out), want) {
			t.Fatalf("%v does not print %q: %v\n%s", args, want, err, out)
		}
	}
	defer prints("stopped", "down")
	prints("gs:// is not supported", "-archive", "gs://bucket", "up")
	prints(archive+"  has all writes until", "-archive", archive, "up")
	prints("has its archive in "+archive, "-archive", t.TempDir(), "up")
	prints("stopped", "down")
	prints("started archiver", "up")
}
