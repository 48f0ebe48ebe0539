package vfs

import (
	"syscall"
	"testing"
)

func TestSpaceCountsFragments(t *testing.T) {
	got := spaceOf(&syscall.Statfs_t{Bsize: 1 << 20, Frsize: 4096, Bavail: 1, Bfree: 2, Blocks: 4})
	if got != (space{4096, 8192, 16384}) {
		t.Errorf("%+v", got)
	}
}
