package testenv

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// LimitMemory limits the server's memory to bytes, and returns the mechanism that it used. It prefers a new cgroup
// below the test's cgroup, and falls back to [Server.LimitData] if it cannot create one.
func (s *Server) LimitMemory(t testing.TB, bytes int) (kind string) {
	t.Helper()
	dir, err := NewMemoryGroup(bytes)
	if err == nil {
		t.Cleanup(func() {
			s.Kill()
			if err := os.Remove(dir); err != nil {
				t.Error(err)
			}
		})
		err = os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte(strconv.Itoa(s.PID())), 0)
	}
	if err == nil {
		return "cgroup"
	}
	t.Logf("no cgroup: %v", err)
	s.LimitData(t, bytes)
	return "ulimit"
}

// LimitData sets the server's `ulimit -d` to bytes plus what an empty server needs.
func (s *Server) LimitData(t testing.TB, bytes int) {
	t.Helper()
	const emptyBytes = 200 << 20
	limit := uint64(bytes + emptyBytes)
	if err := unix.Prlimit(s.PID(), unix.RLIMIT_DATA, &unix.Rlimit{Cur: limit, Max: limit}, nil); err != nil {
		t.Fatal(err)
	}
}

// NewMemoryGroup creates a child of this process's memory cgroup (v1 or v2), limited to bytes.
func NewMemoryGroup(bytes int) (dir string, err error) {
	membership, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return "", err
	}
	parent, limitFile := "", "memory.max"
	for line := range strings.Lines(string(membership)) {
		if _, own, ok := strings.Cut(strings.TrimSpace(line), ":memory:"); ok {
			parent, limitFile = "/sys/fs/cgroup/memory"+own, "memory.limit_in_bytes"
			break
		}
		if own, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			parent = "/sys/fs/cgroup" + own
		}
	}
	if _, err := os.Stat(filepath.Join(parent, "cgroup.procs")); err != nil {
		return "", err
	}
	dir, err = os.MkdirTemp(parent, "valkey-test-")
	if err != nil {
		return "", err
	}
	if err := os.WriteFile(filepath.Join(dir, limitFile), []byte(strconv.Itoa(bytes)), 0); err != nil {
		return "", errors.Join(fmt.Errorf("set the limit: %w", err), os.Remove(dir))
	}
	return dir, nil
}
