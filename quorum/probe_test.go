package quorum

import (
	"errors"
	"io/fs"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"

	"valkey/internal/vfs"
)

// remounted is a file system whose appended files refuse writes while readOnly is set.
type remounted struct {
	vfs.FS
	readOnly atomic.Bool
}

type remountedFile struct {
	vfs.File
	fs *remounted
}

func (r *remounted) OpenAppend(name string, perm fs.FileMode) (vfs.File, error) {
	f, err := r.FS.OpenAppend(name, perm)
	return &remountedFile{f, r}, err
}

func (f *remountedFile) Write(p []byte) (int, error) {
	if f.fs.readOnly.Load() {
		return 0, syscall.EROFS
	}
	return f.File.Write(p)
}

func TestProbeShowsWhetherAnEntryCouldBeStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newShell(t, "a", "b", "c")
		b, log := s.procs["b"], &full{FS: vfs.NewMem()}
		disk := &remounted{FS: log}
		b.fs = disk
		s.start()
		defer s.stop()
		s.formed()
		expect := func(what string, want error) {
			t.Helper()
			s.wait(2*retryMax, what, func() bool { return errors.Is(b.g.ProbeDisk(t.Context()), want) })
		}
		expect("a good disk", nil)
		disk.readOnly.Store(true)
		expect("an idle log on a read-only disk", syscall.EROFS)
		disk.readOnly.Store(false)
		log.full.Store(true)
		if _, err := s.procs["a"].g.Propose(t.Context(), []byte("x")); err != nil {
			t.Fatal(err)
		}
		expect("a log without room", errNoRoom)
		log.full.Store(false)
		expect("a mended disk", nil)
		if data, err := vfs.ReadFile(disk, "conf.quorum/"+lockName, 1); err != nil {
			t.Errorf("the probes make the file grow: %q, %v", data, err)
		}
	})
}
