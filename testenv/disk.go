package testenv

import (
	"syscall"
	"testing"
)

// SmallDisk mounts a tmpfs of the given size. It skips the test if it lacks the right to mount.
func SmallDisk(t *testing.T, size string) string {
	t.Helper()
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("SKIPPED: no file system of %s can be mounted here: %v", size, err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	return dir
}
