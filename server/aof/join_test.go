package aof_test

import (
	"errors"
	"fmt"
	"path"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/server/aof"
)

// rewritten makes an AOF with three replaced ones, a minute apart. had is how many commands it had at each Unix time.
func rewritten(t *testing.T) (disk *vfs.Mem, logs []aof.Replaced, had map[int64]int) {
	t.Helper()
	disk, had = vfs.NewMem(), map[int64]int{}
	r := newRig(t, disk, aof.Always)
	r.keepReplaced = true
	r.log.SetTimestamps(true)
	r.mustStart()
	r.add()
	for range 3 {
		had[r.now.Unix()] = int(r.appended)
		r.pass(time.Minute)
		if err := r.rewrite(false); err != nil {
			t.Fatal(err)
		}
	}
	had[r.now.Unix()] = int(r.appended)
	logs, err := aof.ListReplaced(disk, folder)
	if err = errors.Join(err, r.log.Close()); err != nil {
		t.Fatal(err)
	}
	return disk, logs, had
}

func wantReach(t *testing.T, disk vfs.FS, had map[int64]int) {
	t.Helper()
	archive := openArchive(t, disk, folder)
	for at, want := range had {
		if p, _, err := archive.At(at); err != nil || len(commandsAt(p)) != want {
			t.Fatalf("at %d: %v (%v), want %d numbers", at, commandsAt(p), err, want)
		}
	}
}

func TestJoinKeepsEverySecondThroughAPowerCut(t *testing.T) {
	disk, logs, had := rewritten(t)
	var reach aof.Reach
	manifest := openArchive(t, disk, folder).Spans()[3].Name
	oldest := reach.Oldest(disk, manifest)
	watched := vfstest.NewWatched(disk, func(string, string) error {
		for seed := range uint64(3) {
			wantReach(t, disk.CrashClone(seed), had)
		}
		return nil
	})
	for _, earlier := range []int{1, 0} {
		if !aof.Continues(disk, logs[earlier].Folder, logs[2].Folder) {
			t.Fatalf("log %d is not continued", earlier)
		}
		if err := aof.Join(watched, logs[earlier].Folder, logs[2].Folder); err != nil {
			t.Fatal(err)
		}
	}
	wantReach(t, disk, had)
	names, _ := disk.ReadDir(logs[2].Folder)
	if strings.Count(fmt.Sprint(names), ".base.") != 1 || reach.Oldest(disk, manifest) != oldest {
		t.Errorf("%q reach back to %d, not %d", names, reach.Oldest(disk, manifest), oldest)
	}
}

func TestFailedJoinCanBeRepeated(t *testing.T) {
	whole, logs, had := rewritten(t)
	for nth := 1; ; nth++ {
		disk := whole.CrashClone(0)
		faulty := vfstest.NewFaulty(disk, nth, syscall.ENOSPC)
		if aof.Join(faulty, logs[0].Folder, logs[1].Folder) != nil {
			_ = aof.Join(disk, logs[0].Folder, logs[1].Folder) // It fails if only leftovers remain.
		}
		wantReach(t, disk, had)
		if spans := openArchive(t, disk, folder).Spans(); len(spans) != 3 {
			t.Errorf("fault %d leaves %v", nth, spans)
		}
		if !faulty.Hit() {
			return
		}
	}
}

func TestOnlyTheNextBaseContinuesALog(t *testing.T) {
	disk, logs, _ := rewritten(t)
	if aof.Continues(disk, logs[0].Folder, logs[2].Folder) || aof.Join(disk, logs[0].Folder, logs[2].Folder) == nil {
		t.Error("a gap passes for none")
	}
	base := openArchive(t, disk, logs[1].Folder).Parts()[0].Name
	err := vfs.Replace(disk, path.Join(logs[1].Folder, base), []byte("a backup"), 0o600, false)
	if err != nil || aof.Continues(disk, logs[0].Folder, logs[1].Folder) {
		t.Errorf("a base that was put there continues the log (%v)", err)
	}
}
