package core

import "testing"

func TestAllowance(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		room   Room
		linked bool
		bytes  int64
		limit  Obstacle
	}{
		"the last item":    {Room{Items: 1, ItemsMax: 2, Bytes: 30, BytesMax: 100}, false, 70, TooManyBytes},
		"one too many":     {Room{Items: 2, ItemsMax: 2}, true, 0, TooManyItems},
		"a lowered limit":  {Room{ItemsMax: 2, Bytes: 130, BytesMax: 100}, false, 0, TooManyBytes},
		"half of the disk": {Room{ItemsMax: 2, Bytes: mib, Free: 90 * mib, Total: 100 * mib}, false, 49 * mib, TooManyBytes},
		"the next rewrite": {
			Room{ItemsMax: 2, Free: 30 * mib, Total: 100 * mib, Successor: 20 * mib}, false, 9 * mib, DiskSpace,
		},
		"old files go": {
			Room{ItemsMax: 2, Free: 30 * mib, Total: 100 * mib, Successor: 20 * mib, OldFiles: 25 * mib}, false,
			29 * mib, DiskSpace,
		},
		"but too late": {
			Room{ItemsMax: 2, Free: 30 * mib, Total: 100 * mib, Successor: 20 * mib, OldFiles: 25 * mib, Unwritten: true},
			false, 9 * mib, DiskSpace,
		},
		"links write nothing": {
			Room{ItemsMax: 2, Free: 30 * mib, Total: 100 * mib, Successor: 20 * mib}, true, 50 * mib, TooManyBytes,
		},
		"one budget": {Room{ItemsMax: 2, Bytes: 30, Discarded: 20, KeptMax: 100}, false, 50, OverBudget},
		"the AOF will grow": {
			Room{ItemsMax: 2, Free: 15 * mib, Total: 42 * mib, Successor: 10 * mib, OldFiles: 17 * mib, Peak: 30 * mib}, true,
			2 * mib, DiskSpace,
		},
		"beyond the disk in any case": {
			Room{ItemsMax: 2, Free: 15 * mib, Total: 42 * mib, OldFiles: 17 * mib, Peak: 64 * mib}, true, 21 * mib, TooManyBytes,
		},
		"and free nothing": {
			Room{ItemsMax: 2, Free: 20 * mib, Total: 100 * mib, Successor: 20 * mib, OldFiles: 25 * mib}, true, 0, DiskSpace,
		},
	} {
		if bytes, limit := c.room.Allowance(c.linked); bytes != c.bytes || limit != c.limit {
			t.Errorf("%s: %d bytes by %s, want %d by %s", name, bytes, string(limit), c.bytes, string(c.limit))
		}
	}
}

func TestForReplaced(t *testing.T) {
	for room, want := range map[Room]int64{
		{Free: 90, Total: 100, Bytes: 5, Discarded: 2}: 43,
		{Free: 4, Total: 100}:                          10,
		{Free: 16, Total: 100}:                         15,
		{Free: 90, Total: 100, KeptMax: 80}:            80,
		{Bytes: 90, KeptMax: 80}:                       0,
	} {
		if got := room.ForReplaced(10, 4); got != want {
			t.Errorf("%+v: %d, want %d", room, got, want)
		}
	}
}
