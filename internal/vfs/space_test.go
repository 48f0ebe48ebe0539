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

func TestShortfall(t *testing.T) {
	r := Reserves{}
	for i, step := range []struct{ available, unused, want int64 }{
		{0, 1, 0}, {20, 25, 0}, {0, 5, 0}, {0, 1, 4}, {1, 1, 0}, {0, 0, 0},
	} {
		if got := r.shortfall(1, space{step.available, step.unused, 100}); got != step.want {
			t.Errorf("step %d: %d, want %d", i, got, step.want)
		}
	}
}
