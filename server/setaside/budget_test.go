package setaside

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/server/aof"
)

func TestTrim(t *testing.T) {
	now := sampleNote.Time
	itemBytes := int64(len(sampleNote.String() + "data"))
	for _, c := range []struct {
		past   time.Duration
		budget int64
		want   string
	}{
		{48 * time.Hour, 0, "[30 20 3 2]"},
		{150 * time.Minute, 0, "[20 2]"},
		{0, 0, "[20]"},
		{48 * time.Hour, itemBytes + 300, "[30 20 2]"},
		{48 * time.Hour, itemBytes + 199, "[20]"},
		{48 * time.Hour, 1, "[]"},
	} {
		disk, f := newFolder(t)
		_, err := addSample(f)
		logs := map[time.Duration]string{30: aof.RestoredMarker, 20: aof.RestoredMarker, 3: "b", 2: "b"}
		for hoursAgo, other := range logs {
			log := "/d/log/replaced/" + now.Add(-hoursAgo*time.Hour).Format(nameLayout) + "-1/"
			err = errors.Join(err, disk.MkdirAll(log, 0o755), WriteFile(disk, log+other, nil),
				WriteFile(disk, log+"a.manifest", make([]byte, 100)))
		}
		k := NewKeeper(disk, func(Item) {})
		k.SetPolicy(Policy{Dir: "/d", LogFolder: "/d/log", Past: c.past, KeptMax: c.budget})
		_, trimErr := k.Trim(now)
		left, listErr := aof.ListReplaced(disk, "/d/log")
		if err := errors.Join(err, trimErr, listErr); err != nil {
			t.Fatal(err)
		}
		var ages []float64
		for _, log := range left {
			ages = append(ages, now.Sub(log.Until).Hours())
		}
		if items := wholeItems(t, disk); fmt.Sprint(ages) != c.want || items != 1 {
			t.Errorf("%+v leaves %d items, and logs of %v hours", c, items, ages)
		}
	}
}

func TestNothingGoesInVain(t *testing.T) {
	for name, c := range map[string]struct {
		needed                 int64
		isRead, isLinked, goes bool
	}{
		"it makes room":              {needed: 1000, goes: true},
		"it is too small":            {needed: 1 << 30},
		"a dump is reading it":       {needed: 1, isRead: true},
		"its file has a second name": {needed: 1, isLinked: true},
	} {
		disk, dir := vfs.OS{}, t.TempDir()
		log := dir + "/replaced/" + sampleNote.Time.Format(nameLayout) + "-1"
		err := errors.Join(disk.MkdirAll(log, 0o755), WriteFile(disk, log+"/b", make([]byte, 1000)),
			WriteFile(disk, log+"/a.manifest", []byte("file b seq 1 type b\n")))
		if c.isLinked {
			err = errors.Join(err, disk.Link(log+"/b", dir+"/b"))
		}
		archive, openErr := aof.OpenArchive(disk, log)
		if err = errors.Join(err, openErr); err != nil {
			t.Fatal(err)
		}
		if !c.isRead {
			archive.Close()
		}
		k := NewKeeper(disk, func(Item) {})
		k.SetPolicy(Policy{Dir: dir, LogFolder: dir})
		made := k.makeRoom(dir, c.needed, true)
		if _, err := disk.Stat(log); made != c.goes || (err != nil) != c.goes {
			t.Errorf("%s: room is made: %v (%v)", name, made, err)
		}
		archive.Close()
	}
}
