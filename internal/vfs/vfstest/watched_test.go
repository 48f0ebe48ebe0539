package vfstest

import (
	"errors"
	"io"
	"syscall"
	"testing"

	"valkey/internal/vfs"
)

func TestFaulty(t *testing.T) {
	work := func(fsys vfs.FS) error {
		f, err := fsys.Create("f", 0o644)
		if err != nil {
			return err
		}
		_, err = io.WriteString(f, "0123456789")
		return errors.Join(err, f.Sync(), f.Truncate(1), f.Chmod(0o600), f.Close(), fsys.MkdirAll("d", 0o755),
			fsys.Rename("f", "d/f"), fsys.Link("d/f", "g"), fsys.SyncDir("d"), fsys.Remove("d/f"))
	}
	for n := 1; ; n++ {
		fsys := NewFaulty(vfs.NewMem(), n, syscall.ENOSPC)
		err := work(fsys)
		if !fsys.Hit() {
			if err != nil || n != 11 {
				t.Fatalf("%d operations, error %v", n-1, err)
			}
			return
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("fault %d was swallowed: %v", n, err)
		}
	}
}

func TestFaultyLast(t *testing.T) {
	m := vfs.NewMem()
	fsys := NewFaulty(m, 2, syscall.ENOSPC).Last()
	if err := fsys.MkdirAll("a", 0o755); err != nil || fsys.Hit() {
		t.Fatal(err)
	}
	for range 3 {
		if err := fsys.MkdirAll("b", 0o755); !errors.Is(err, syscall.ENOSPC) || !fsys.Hit() {
			t.Fatal(err)
		}
	}
	if names, err := m.ReadDir("."); err != nil || len(names) != 1 {
		t.Errorf("%q, %v", names, err)
	}
}
