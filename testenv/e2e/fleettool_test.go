//go:build e2e

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// fleetTool returns a function that runs the tool behind `make up` on a new folder, and returns its output. That must
// contain want.
func fleetTool(t *testing.T, port string) func(want string, args ...string) string {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "fleet")
	bin := filepath.Dir(testenv.Ours.Tool(t, "valkey-archive"))
	return func(want string, args ...string) string {
		t.Helper()
		tool := []string{"run", "../../tools/fleet", "-shipped", "-bin", bin, "-dir", dir, "-port", port}
		out, err := exec.Command("go", append(tool, args...)...).CombinedOutput()
		if !strings.Contains(string(out), want) {
			t.Fatalf("%v does not print %q: %v\n%s", args, want, err, out)
		}
		return string(out)
	}
}

// TestFleetToolKeepsItsArchiver runs the tool behind `make up ARCHIVE=`.
func TestFleetToolKeepsItsArchiver(t *testing.T) {
	t.Parallel()
	archive := t.TempDir()
	prints := fleetTool(t, "7579")
	defer prints("stopped", "down")
	prints("gs:// is not supported", "-archive", "gs://bucket", "up")
	prints(archive+"  has all writes until", "-archive", archive, "up")
	prints("has its archive in "+archive, "-archive", t.TempDir(), "up")
	prints("stopped", "down")
	prints("started archiver", "up")
}

// TestFleetToolGivesShardsAFrontPort runs the tool behind `make up EXACTLY_ONCE=1 SHARDS=3`, and the client that
// it shows.
func TestFleetToolGivesShardsAFrontPort(t *testing.T) {
	t.Parallel()
	prints := fleetTool(t, "7679")
	defer prints("stopped", "down")
	out := prints("Each command runs once", "-exactly-once", "-shards", "3", "up")
	shown := regexp.MustCompile(`(?s)--sentinel (\S+) status.*Addrs: \[\]string\{"([^"]+)"\}`).FindStringSubmatch(out)
	if shown == nil {
		t.Fatalf("no sentinel and client are shown:\n%s", out)
	}
	sentinel, front := &ha.Node{Addr: shown[1]}, &ha.Node{Addr: shown[2]}
	client := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{front.Addr}})
	defer client.Close()
	nodes, err := client.ClusterNodes(t.Context()).Result()
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		if addr := fmt.Sprint("127.0.0.1:", front.Port()+i); !strings.Contains(nodes, addr+"@") {
			t.Errorf("no shard is at %s:\n%s", addr, nodes)
		}
		shard, err := ha.Ask(sentinel, testenv.Patience, "SENTINEL", "MASTER", ha.ShardName(i))
		if got := ha.Record(shard)["recover-within-milliseconds"]; got != "1500" {
			t.Errorf("%s has the recovery time %q, %v", ha.ShardName(i), got, err)
		}
	}
	prints("stopped", "down")
	prints(fmt.Sprintf("on ports %d-%d", front.Port(), front.Port()+2), "up")
}
