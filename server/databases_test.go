package server_test

import (
	"fmt"
	"strings"
	"testing"

	"valkey/internal/vfs"
	"valkey/testenv"
)

// TestALogWithMoreDatabasesIsRefused loads AOFs that refer to a database which the server lacks, in each way that a
// command can.
func TestALogWithMoreDatabasesIsRefused(t *testing.T) {
	modes := map[string][]string{
		"'databases' to 3":         {"--databases", "2"},
		"'cluster-databases' to 3": asNode(t),
	}
	for _, script := range []string{
		"SELECT 2; SET k other", "MOVE k 2", "COPY k k DB 2", "SWAPDB 0 2", "MULTI; SELECT 2; FLUSHDB; EXEC",
	} {
		for want, args := range modes {
			dir := logFolder(t, emptySnapshot(), "SET k own;"+script)
			_, stop, err := launch(t, vfs.OS{}, dir, append([]string{"--dir", dir, "--appendonly", "yes"}, args...)...)
			if err == nil {
				err = stop()
			}
			if err == nil || !strings.Contains(err.Error(), "raise "+want) {
				t.Errorf("%s with %v: %v", script, args, err)
			}
		}
	}
}

// asNode returns the arguments of a cluster node with two databases.
func asNode(t *testing.T) []string {
	t.Helper()
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	bus, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	return []string{
		"--cluster-enabled", "yes", "--cluster-databases", "2", "--bind", "127.0.0.1", "--port", port, "--cluster-port", bus,
	}
}

func TestANodeReplaysTheSwapsOfASingleServer(t *testing.T) {
	dir := logFolder(t, emptySnapshot(), "SET k 1; SWAPDB 0 1")
	socket, stop, err := launch(t, vfs.OS{}, dir, append([]string{"--dir", dir, "--appendonly", "yes"}, asNode(t)...)...)
	if err != nil {
		t.Fatal(err)
	}
	c := testenv.Connect(t, socket)
	got := c.Pipeline([]any{"DBSIZE"}, []any{"SELECT", 1}, []any{"CLUSTER", "COUNTKEYSINSLOT", 7629})
	if fmt.Sprint(got) != "[0 OK 1]" {
		t.Errorf("the databases have %v", got)
	}
	if err := stop(); err != nil {
		t.Fatal(err)
	}
}
