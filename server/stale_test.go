package server

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"
)

// TestStaleFiles: startup removes the temporary files of processes that have exited. Files of running processes, and
// files with other names, stay.
func TestStaleFiles(t *testing.T) {
	dir := t.TempDir()
	gone := exec.Command("true")
	if err := gone.Run(); err != nil {
		t.Skip(err)
	}
	stale := []string{
		fmt.Sprintf("temp-%d-3.rdb", gone.Process.Pid), fmt.Sprintf("temp-%d.rdb", gone.Process.Pid),
		fmt.Sprintf("temp-%d-12.spill", gone.Process.Pid), fmt.Sprintf("temp-%d-1.rdb", os.Getpid()),
	}
	stays := []string{fmt.Sprintf("temp-%d-3.rdb", os.Getppid()), "temp-x.rdb", "dump.rdb", "temp--1.rdb", "temp-0.rdb"}
	for _, name := range append(stale, stays...) {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	removeStaleFiles(zerolog.Nop(), dir)
	for _, name := range stale {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("%s stays", name)
		}
	}
	for _, name := range stays {
		if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
			t.Errorf("%s is gone", name)
		}
	}
}
