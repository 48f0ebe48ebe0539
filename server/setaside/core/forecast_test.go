package core

import "testing"

func TestCostOfARestore(t *testing.T) {
	logs := []Log{{Base: 10, Writes: 10, Increments: 1}, {Base: 10, Writes: 5, Increments: 1, Joinable: true}}
	whole := Restore{Whole: true, Bytes: 10, Keeps: true}
	for name, c := range map[string]struct {
		restore Restore
		room    Room
		want    int
	}{
		"plenty of room":        {whole, Room{Free: 900, Total: 1000}, -1},
		"a base makes room":     {whole, Room{KeptMax: 25}, -1},
		"over the budget":       {whole, Room{KeptMax: 24}, 0},
		"far over the budget":   {whole, Room{KeptMax: 14}, 1},
		"no room for the base":  {whole, Room{KeptMax: 99, Free: 29, Total: 1000}, 0},
		"no room for the save":  {Restore{Whole: true, Bytes: 10, Keeps: true, Saves: true}, Room{Free: 39, Total: 99}, 0},
		"a few keys":            {Restore{Bytes: 4, RewriteAt: 20}, Room{KeptMax: 20}, -1},
		"keys fill the disk":    {Restore{Bytes: 4}, Room{Free: 23, Total: 1000}, 0},
		"keys cause a rewrite":  {Restore{Bytes: 5, RewriteAt: 20, Keeps: true}, Room{KeptMax: 29}, 0},
		"rewrites keep nothing": {Restore{Bytes: 5, RewriteAt: 20}, Room{}, 1},
	} {
		if got := c.restore.Cost(logs, c.room, 20, 0); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
