package aof_test

import (
	"fmt"
	"sync"
	"syscall"
	"testing"

	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/server/aof"
)

// These describe a replica that reuses a full sync's snapshot as its base. The old log holds 1 to oldNumbers, the
// snapshot file copyName holds 1 to copiedNumbers, and later numbers are appended on top.
const (
	oldNumbers    = 4
	copiedNumbers = 10
	copyName      = "dump.rdb"
)

// stopped writes a log that holds 1 to oldNumbers and stops it. It then writes the snapshot file copyName.
func (r *rig) stopped(t testing.TB) {
	t.Helper()
	if err := r.start(); err != nil {
		t.Fatal(err)
	}
	for range oldNumbers {
		r.add()
	}
	if err := r.log.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := r.base(copiedNumbers)(".", copyName); err != nil {
		t.Fatal(err)
	}
	if err := r.fs.SyncDir("."); err != nil {
		t.Fatal(err)
	}
}

// reuse turns the log on with the snapshot file as its base.
func (r *rig) reuse() error {
	w, err := r.log.Begin(aof.FormatCommands, true)
	if err != nil {
		return err
	}
	if err = w.AddBase(copyName); err == nil {
		r.mu.Lock()
		r.appended = copiedNumbers
		r.mu.Unlock()
		w.Switch(place(r.appended))
		r.add()
		r.add()
		err = w.Finish(false)
	}
	if err != nil {
		w.Abort()
		return err
	}
	r.add()
	return nil
}

// either checks that the files left by a crash hold either the old log's numbers or the snapshot's. They must hold
// every number up to promised, and no appended number above appended.
func either(t testing.TB, left *vfs.Mem, promised, appended int64, what string) {
	t.Helper()
	r := newRig(t, left, aof.Always)
	defer r.log.Close()
	if err := r.start(); err != nil {
		t.Errorf("%s: %v\n%s", what, err, manifest(left))
		return
	}
	n := r.appended
	if n != oldNumbers && n < copiedNumbers || n < promised || n > max(appended, copiedNumbers) {
		t.Errorf("%s: %d are there, promised %d of %d\n%s", what, n, promised, appended, manifest(left))
	}
}

// TestReuseCrashAtEveryStep checks that a full sync's snapshot becomes the AOF's base file atomically, and that a crash
// loses no later write that the log has reported as fsynced.
func TestReuseCrashAtEveryStep(t *testing.T) {
	m := vfs.NewMem()
	var r *rig
	steps, on := 0, false
	var one sync.Mutex
	r = newRig(t, vfstest.NewWatched(m, func(op, _ string) error {
		one.Lock()
		defer one.Unlock()
		if !on {
			return nil
		}
		steps++
		promised := int64(oldNumbers)
		if r.log.Synced() > 0 { // Synced is positive only once the log has its new base.
			promised = r.log.Synced()
		}
		for seed := range uint64(6) {
			r.mu.Lock()
			appended := r.appended
			r.mu.Unlock()
			either(t, m.CrashClone(seed*uint64(steps)), promised, appended,
				fmt.Sprintf("before step %d, %s, seed %d", steps, op, seed))
		}
		return nil
	}), aof.Always)
	r.stopped(t)
	one.Lock()
	on = true
	one.Unlock()
	if err := r.reuse(); err != nil {
		t.Fatal(err)
	}
	if err := r.log.Close(); err != nil {
		t.Fatal(err)
	}
	all := int64(copiedNumbers + 3)
	either(t, m.CrashClone(0), all, all, "after Close")
	if _, err := m.CrashClone(0).Stat(copyName); err == nil {
		t.Error("the base has kept a name that operators overwrite")
	}
	if steps < 15 {
		t.Errorf("only %d steps", steps)
	}
}

// TestReuseFailAtEveryStep checks that, whichever operation fails, an ordinary rewrite can still turn the log on.
func TestReuseFailAtEveryStep(t *testing.T) {
	for n := 1; ; n++ {
		m := vfs.NewMem()
		old := newRig(t, m, aof.Never)
		old.stopped(t)
		if err := old.log.Close(); err != nil {
			t.Fatal(err)
		}
		faulty := vfstest.NewFaulty(m, n, syscall.ENOSPC)
		r := newRig(t, faulty, aof.Never)
		if err := r.log.Open(); err != nil {
			if !faulty.Hit() {
				t.Fatal(err)
			}
			r.log.Close()
			continue
		}
		what := fmt.Sprintf("fault %d", n)
		err := r.reuse()
		either(t, m.CrashClone(0), oldNumbers, copiedNumbers+3, what)
		either(t, m.CrashClone(uint64(n)), oldNumbers, copiedNumbers+3, what)
		if err != nil {
			r.mu.Lock()
			r.appended = copiedNumbers
			r.mu.Unlock()
			if err := r.rewrite(true); err != nil && faulty.Hit() {
				t.Errorf("%s: then %v", what, err)
			}
		}
		all := r.appended
		if err := r.log.Close(); err == nil {
			either(t, m.CrashClone(0), all, all, what+", after Close")
		}
		if !faulty.Hit() {
			if n < 15 {
				t.Errorf("only %d operations", n)
			}
			return
		}
	}
}

func TestReuseThatIsAbortedReturnsTheSnapshot(t *testing.T) {
	m := vfs.NewMem()
	r := newRig(t, m, aof.Never)
	defer r.log.Close()
	r.stopped(t)
	w, err := r.log.Begin(aof.FormatCommands, true)
	if err == nil {
		err = w.AddBase(copyName)
	}
	if err != nil {
		t.Fatal(err)
	}
	w.Abort()
	if _, err := m.CrashClone(0).Stat(copyName); err != nil {
		t.Error(err)
	}
}
