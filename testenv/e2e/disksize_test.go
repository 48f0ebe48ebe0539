//go:build e2e

package e2e

import (
	"crypto/rand"
	"flag"
	"fmt"
	"net"
	"os/exec"
	"testing"
	"time"

	"valkey/testenv"
)

var findsDiskSize = flag.Bool("disk-sizes", false, "find the smallest disks on which an undo costs no history")

// TestDiskSize checks the disk size that the guide asks for. Sizes are in multiples of the data.
func TestDiskSize(t *testing.T) {
	t.Parallel()
	advised := func(writes int) int { return 9 + 3*writes }
	if !survivesUndo(t, advised(1), 1) {
		t.Error("the guide's disk is too small")
	}
	if !*findsDiskSize {
		return
	}
	for _, writes := range []int{1, 4, 16} {
		size := advised(writes)
		for survivesUndo(t, size, writes) {
			size--
		}
		t.Logf("with writes of %d times the data, %d are advised and %d are too few", writes, advised(writes), size)
	}
}

// survivesUndo overwrites all data so many times, undoes that, and reports whether the undo could be repeated.
func survivesUndo(t *testing.T, disk, writes int) bool {
	t.Helper()
	const keys, valueKiB = 64, 16
	dir := testenv.SmallDisk(t, fmt.Sprint(disk*keys*valueKiB, "k"))
	s := testenv.Ours.StartIn(t, dir, withPast...)
	defer s.Kill()
	c := s.Client(t)
	overwrite := func() {
		value := make([]byte, valueKiB<<10)
		for key := range keys {
			_, _ = rand.Read(value) // It never fails.
			c.Do("SET", key, string(value))
		}
	}
	persist := func() {
		rewriteLog(t, c)
		c.Do("SAVE")
	}
	c.Do("CONFIG", "SET", "aof-keep-replaced-seconds", 0)
	overwrite()
	persist()
	c.Do("CONFIG", "SET", "aof-keep-replaced-seconds", 3600)
	overwrite()
	right := endSecond(t).Format(time.RFC3339)
	persist()
	for range writes {
		overwrite()
		persist()
	}
	if _, code := checkAOF(t, "--dump", dir+"/undo.rdb", "--at", right, dir); code != 0 {
		return false
	}
	host, port, _ := net.SplitHostPort(s.Addr)
	undo := exec.Command(testenv.Ours.Tool(t, "valkey-cli"), "-h", host, "-p", port, "restore", dir+"/undo.rdb",
		"--keys", "*", "--yes")
	if undo.Run() != nil {
		return false
	}
	persist()
	s.Stop(t)
	_, code := checkAOF(t, "--dump", dir+"/again.rdb", "--at", right, dir)
	return code == 0
}
