//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"valkey/testenv"
)

// TestLoopThreads raises io-threads at run time, and then finds a loop's thread by its name, on the CPU of
// server-cpulist. Other threads keep all CPUs.
func TestLoopThreads(t *testing.T) {
	t.Parallel()
	var all unix.CPUSet
	if err := unix.SchedGetaffinity(0, &all); err != nil {
		t.Fatal(err)
	}
	cpu := 0
	for !all.IsSet(cpu) {
		cpu++
	}
	s := testenv.Start(t, "--server-cpulist", strconv.Itoa(cpu))
	admin := s.Client(t)
	admin.Do("SET", "k", "v")
	admin.Do("CONFIG", "SET", "io-threads", "3")
	clients := []*testenv.Client{s.Client(t), s.Client(t), s.Client(t)}
	tasks := fmt.Sprintf("/proc/%s/task/*", testenv.Info(t, admin, "process_id"))
	testenv.Eventually(t, deadline, "a named thread is pinned, and another is not", func() bool {
		for _, c := range clients {
			if got := c.Do("GET", "k"); got != "v" {
				t.Fatalf("GET answers %v", got)
			}
		}
		pinned, free := false, false
		folders, _ := filepath.Glob(tasks)
		for _, folder := range folders {
			var cpus unix.CPUSet
			tid, _ := strconv.Atoi(filepath.Base(folder))
			name, err := os.ReadFile(filepath.Join(folder, "comm"))
			if err != nil || unix.SchedGetaffinity(tid, &cpus) != nil {
				continue // the thread has ended
			}
			if strings.HasPrefix(string(name), "io_thd_") {
				pinned = pinned || cpus.Count() == 1 && cpus.IsSet(cpu)
			} else {
				free = free || cpus == all
			}
		}
		return pinned && free
	})
}
