package aof_test

import (
	"io/fs"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"valkey/internal/vfs"
	"valkey/server/aof"
)

// flaky is a disk on which the next fsync of an incremental AOF file can be made to fail, once.
type flaky struct {
	*vfs.Mem
	fails atomic.Bool
}

func (d *flaky) OpenAppend(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := d.Mem.OpenAppend(name, perm)
	return &flakyFile{f, d}, err
}

type flakyFile struct {
	vfs.File
	disk *flaky
}

func (f *flakyFile) Sync() error {
	if f.disk.fails.Swap(false) {
		return syscall.EIO
	}
	return f.File.Sync()
}

// settle commits until the log has nothing left to write or to sync, and no error.
func (r *rig) settle() {
	r.t.Helper()
	wait(r.t, "the log settles", func() bool {
		before := r.log.Status()
		r.pass(time.Second)
		r.log.Commit()
		after := r.log.Status()
		return before.Syncing+before.Buffered+after.Syncing+after.Buffered == 0 && after.Err == nil
	})
}

func TestWriteBehindAFailedSyncCountsOnlyAfterARewrite(t *testing.T) {
	for _, failsAt := range []string{"before the rewrite", "at the exchange", "in the new increment"} {
		t.Run(failsAt, func(t *testing.T) {
			disk := &flaky{Mem: vfs.NewMem()}
			r := newRig(t, disk, aof.Everysec)
			defer r.log.Close()
			r.mustStart()
			var lost int64 // lost is the first write that a failed fsync may have dropped.
			step := func(name string, then func()) {
				r.settle()
				if name == failsAt {
					disk.fails.Store(true)
					lost = r.appended + 1
				}
				r.log.Append(0, number(r.appended+1))
				r.appended++
				r.log.Mark(place(r.appended))
				then()
				r.settle()
				if got := r.log.Synced(); lost != 0 && got >= lost {
					t.Fatalf("%s: %d writes count as synced, although the sync of write %d has failed", name, got, lost)
				}
			}
			step("before the rewrite", func() {})
			w, err := r.log.Begin(aof.FormatCommands, false)
			if err != nil {
				t.Fatal(err)
			}
			step("at the exchange", func() { w.Switch(place(r.appended)) })
			cut := r.appended
			step("in the new increment", func() {})
			if err := r.base(cut)(folder, w.BaseName()); err != nil {
				t.Fatal(err)
			}
			if err := w.Finish(false); err != nil {
				t.Fatal(err)
			}

			want, doubtful := r.appended, lost > cut
			if doubtful {
				want = cut
			}
			if got, s := r.log.Synced(), r.log.Status(); got != want || s.Doubtful != doubtful {
				t.Errorf("after the rewrite %d writes count as synced, want %d; the log is doubtful: %v", got, want, s.Doubtful)
			}
		})
	}
}
