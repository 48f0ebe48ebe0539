package snapshot_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

// These tests run in virtual time (synctest), where a write's wait for the snapshot times out only if the goroutine
// that spills old values to disk is stuck.

// stalled is a snapshot job whose output is no longer read, and which has already buffered as much as it may.
type stalled struct {
	*snapshot.Job
	s   *store.Store
	out *valve
	// peak is the most bytes that were in memory only for the job.
	peak int
}

func stall(t *testing.T, s *store.Store, change func(*snapshot.Options)) *stalled {
	t.Helper()
	j := &stalled{s: s, out: newValve(true)}
	o := snapshot.Options{Store: s, Version: rdb.V80, Compress: true, Out: j.out, FS: vfs.NewMem(), Spill: "temp-spill"}
	if change != nil {
		change(&o)
	}
	var err error
	if j.Job, err = snapshot.Start(o); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		j.Step(time.Second)
		synctest.Wait()
	}
	j.done()
	return j
}

// done does what the engine does after each command, and updates peak.
func (j *stalled) done() {
	j.s.KeepPace()
	j.peak = max(j.peak, int(j.Waiting()), j.s.Memory().Kept)
}

func (j *stalled) finish() snapshot.Result {
	close(j.out.open)
	return j.Drain()
}

// noise returns bytes of which compression saves about half.
func noise(seed, size int) []byte {
	b, r := make([]byte, size), rand.NewChaCha8([32]byte{byte(seed)})
	for at := 0; at < size; at += 1000 {
		_, _ = r.Read(b[at:min(at+500, size)])
	}
	return b
}

func setAll(s *store.Store, seed, keys, size int, after func()) {
	value := noise(seed, size)
	for i := range keys {
		key := fmt.Append(nil, "k", i)
		s.DB(0).SetString(key, s.Hash(key), value, store.NoExpire)
		after()
	}
}

// TestOldValuesLeaveMemory changes all strings while Out is stalled. The job's memory must stay bounded, whatever their
// size and however they change.
func TestOldValuesLeaveMemory(t *testing.T) {
	const total, allowed = 12 << 20, 5 << 20
	inPlace := func(j *stalled, keys, size int) {
		for i := range keys {
			key := fmt.Append(nil, "k", i)
			for at := 0; at < size; at += 20_000 {
				_, b := j.s.DB(0).Mutable(j.s.DB(0).Find(key, j.s.Hash(key)), size, at, at+1)
				b[0]++
				j.done()
			}
		}
	}
	changes := map[string]func(j *stalled, keys, size int){
		"overwrite": func(j *stalled, keys, size int) { setAll(j.s, 2, keys, size, j.done) },
		"in place":  inPlace,
		"flush": func(j *stalled, keys, size int) {
			j.s.DB(0).Flush(false)
			setAll(j.s, 2, keys, size, j.s.KeepPace)
			j.done()
		},
	}
	for name, change := range changes {
		for _, size := range []int{8000, 100_000, total} {
			t.Run(fmt.Sprint(name, " ", size), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := newStore(t, 1)
					setAll(s, 1, total/size, size, func() {})
					want := contents(s)
					j := stall(t, s, nil)
					change(j, total/size, size)
					if r := j.finish(); r.Err != nil || j.peak > allowed {
						t.Fatalf("%d bytes were in memory for the job: %+v", j.peak, r)
					}
					back, _, err := load(t, j.out.out.Bytes(), nil)
					if err != nil {
						t.Fatal(err)
					}
					compare(t, "loaded", contents(back), want)
				})
			})
		}
	}
}

// TestWalkPausesBetweenValues saves many values that are emitted in pieces, each smaller than the output queue. The
// snapshot must pause between them when the output stalls, so that its memory stays bounded.
func TestWalkPausesBetweenValues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, element := newToyStore(t, 0), noise(1, 200)
		for i := range 50_000 {
			push(s, 0, fmt.Sprint("list", i%100), element)
		}
		j := stall(t, s, func(o *snapshot.Options) { o.Compress = false })
		if r := j.finish(); r.Err != nil || j.peak > 3<<20 {
			t.Errorf("%d bytes were in memory for the job: %+v", j.peak, r)
		}
	})
}

// TestDiskOrMemorySuffices overwrites all data under a stalled job, with each kind of disk and of memory. The job must
// give the old data unless both run out, and must leave a small disk alone while memory is free.
func TestDiskOrMemorySuffices(t *testing.T) {
	const data, ample, short = 16 << 20, 1 << 40, 12 << 20
	for name, c := range map[string]struct {
		disk, memory int64
		// failsAt is the number of the file operation that fails, or 0.
		failsAt       int
		hangs, spills bool
		want          error
	}{
		"no file":                  {disk: ample, memory: ample, failsAt: 1},
		"no file, short memory":    {disk: ample, memory: short, failsAt: 1, want: snapshot.ErrNoRoom},
		"quota":                    {disk: ample, memory: ample, failsAt: 20, spills: true},
		"hung disk":                {disk: ample, memory: ample, hangs: true, spills: true},
		"small disk":               {disk: data, memory: ample},
		"small disk, short memory": {disk: data, memory: short, spills: true},
		"full disk, short memory":  {disk: data, memory: short, failsAt: 20, spills: true, want: syscall.ENOSPC},
	} {
		for _, size := range []int{2000, 100_000} {
			t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s, heals := newStore(t, 1), make(chan struct{})
					setAll(s, 1, data/size, size, func() {})
					old := contents(s)
					var j *stalled
					j = stall(t, s, func(o *snapshot.Options) {
						o.SetLimits(0, 0, 0, 4<<20)
						o.DiskFree = func() int64 { return c.disk }
						o.Room = func(n int) bool { return j == nil || j.Waiting()+int64(n) <= c.memory }
						if c.hangs {
							o.FS = vfstest.NewWatched(o.FS, func(string, string) error { <-heals; return nil })
						} else if c.failsAt > 0 {
							o.FS = vfstest.NewFaulty(o.FS, c.failsAt, syscall.ENOSPC)
						}
					})
					setAll(s, 2, data/size, size, j.done)
					close(heals)
					synctest.Wait()
					r := j.finish()
					if !errors.Is(r.Err, c.want) || r.Spilled > 0 != c.spills || s.Snapshots() != 0 {
						t.Fatalf("the job has ended with %+v, and has left %d snapshots", r, s.Snapshots())
					}
					if c.want == nil {
						back, _, err := load(t, j.out.out.Bytes(), nil)
						if err != nil {
							t.Fatal(err)
						}
						compare(t, "loaded", contents(back), old)
					}
				})
			})
		}
	}
}

// keptOpen is a real file system on which the spill file keeps its name.
type keptOpen struct{ vfs.OS }

func (keptOpen) Remove(string) error { return nil }

func TestSpillFileGivesWayToOtherFiles(t *testing.T) {
	const keys, size = 160, 100_000
	synctest.Test(t, func(t *testing.T) {
		s, spill := newStore(t, 1), filepath.Join(t.TempDir(), "temp-spill")
		setAll(s, 1, keys, size, func() {})
		old := contents(s)
		var disk, memory atomic.Int64
		disk.Store(1 << 40)
		memory.Store(1 << 40)
		j := stall(t, s, func(o *snapshot.Options) {
			o.FS, o.Spill = keptOpen{}, spill
			o.DiskFree = disk.Load
			o.Room = func(n int) bool { return int64(n) <= memory.Load() }
		})
		wantFile := func(when string, inUse bool) {
			<-time.After(time.Second)
			if info, err := os.Stat(spill); err != nil || info.Size() > 0 != inUse {
				t.Errorf("%s the file is %+v (%v)", when, info, err)
			}
		}
		setAll(s, 2, keys/2, size, j.done)
		wantFile("on a large disk", true)
		disk.Store(keys * size)
		wantFile("on a disk that fills", false)
		memory.Store(8 << 20)
		setAll(s, 3, keys, size, j.done)
		wantFile("without memory", true)
		r := j.finish()
		back, _, err := load(t, j.out.out.Bytes(), nil)
		if err := errors.Join(r.Err, err); err != nil {
			t.Fatal(err)
		}
		compare(t, "loaded", contents(back), old)
	})
}

// TestOldValuesShareDraftsInADelayedJob checks, by counting allocations, that values saved just before they are
// overwritten share buffers (drafts). One buffer per value would take memory that the job's statistics do not show.
func TestOldValuesShareDraftsInADelayedJob(t *testing.T) {
	const keys = 10_000
	synctest.Test(t, func(t *testing.T) {
		s := newStore(t, 1)
		setAll(s, 1, keys, 10, func() {})
		j := stall(t, s, func(o *snapshot.Options) { o.KeyDelay = func() int64 { return 1 } })
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		setAll(s, 2, keys, 10, j.done)
		runtime.ReadMemStats(&after)
		// setAll itself allocates twice for each key.
		if r, n := j.finish(), after.Mallocs-before.Mallocs; r.Err != nil || r.OldKeys < keys/2 || n > 4*keys {
			t.Errorf("%d allocations: %+v", n, r)
		}
	})
}
