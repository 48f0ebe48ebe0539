package setaside

import (
	"errors"
	"path"
	"testing"
	"time"

	"valkey/internal/golden"
	"valkey/internal/vfs"
	"valkey/internal/vfs/vfstest"
	"valkey/server/setaside/core"
)

var sampleNote = Note{
	Time: time.Date(2026, 12, 29, 3, 15, 0, 0, time.UTC), Reason: core.Forced, Form: Tail, Keys: 500,
	Position: "offset 9", Successor: "offset 7",
}

func TestNote(t *testing.T) {
	golden.Check(t, "set-aside/note", 1, []byte(sampleNote.String()))
	if got := parseNote(string(golden.Bytes(t, "set-aside/note", 1))); got != sampleNote {
		t.Errorf("read %+v", got)
	}
}

func TestGoldenReasons(t *testing.T) {
	for name, want := range map[string]core.Reason{"note-reason/newer": core.Newer, "note-reason/foreign": core.Foreign} {
		if got := parseNote(string(golden.Bytes(t, name, 1))).Reason; got != want {
			t.Errorf("%s is read as %q, not %q", name, got, want)
		}
	}
}

func FuzzNote(f *testing.F) {
	f.Add(sampleNote.String())
	f.Fuzz(func(t *testing.T, text string) {
		if n := parseNote(text); parseNote(n.String()).Keys != n.Keys {
			t.Errorf("%+v is not read as it was written", n)
		}
	})
}

func newFolder(t *testing.T) (*vfs.Mem, Folder) {
	t.Helper()
	disk := vfs.NewMem()
	if err := errors.Join(disk.MkdirAll("/d", 0o755), disk.SyncDir("/")); err != nil {
		t.Fatal(err)
	}
	return disk, Folder{FS: disk, Dir: "/d"}
}

func addSample(f Folder) (string, error) {
	return f.Add(sampleNote, func(folder string) error {
		return WriteFile(f.FS, path.Join(folder, TailFile), []byte("data"))
	})
}

// wholeItems counts the set-aside items that a starting server would find, and checks that each has its data.
func wholeItems(t *testing.T, disk vfs.FS) int {
	t.Helper()
	f := Folder{FS: disk, Dir: "/d"}
	err := f.Sweep()
	items, listErr := f.List()
	if err = errors.Join(err, listErr); err != nil {
		t.Fatal(err)
	}
	for _, it := range items {
		if data, err := f.Read(it.Name, TailFile, 0, 100); string(data) != "data" || it.Note != sampleNote {
			t.Errorf("%+v has %q, %v", it, data, err)
		}
	}
	return len(items)
}

func TestPowerCutLeavesWholeItems(t *testing.T) {
	disk, f := newFolder(t)
	cut := func(atLeast int) {
		for seed := range uint64(20) {
			if n := wholeItems(t, disk.CrashClone(seed)); n < atLeast {
				t.Fatalf("%d items are left of %d", n, atLeast)
			}
		}
	}
	durable := 0
	f.FS = vfstest.NewWatched(disk, func(string, string) error { cut(durable); return nil })
	name := ""
	for range 2 {
		var err error
		if name, err = addSample(f); err != nil {
			t.Fatal(err)
		}
		durable++
		cut(durable)
	}
	durable--
	if err := f.Delete(name); err != nil || wholeItems(t, disk) != 1 {
		t.Errorf("the item stays: %v", err)
	}
}

func TestFailedAddLeavesNoItem(t *testing.T) {
	for nth := 1; ; nth++ {
		disk, f := newFolder(t)
		faulty := vfstest.NewFaulty(disk, nth, errors.New("broken"))
		f.FS = faulty
		if _, err := addSample(f); (err == nil) != (wholeItems(t, disk) == 1) {
			t.Errorf("fault %d: the error %v does not match the folder", nth, err)
		}
		if !faulty.Hit() {
			return
		}
	}
}

func TestNamesLeadNowhereElse(t *testing.T) {
	disk, f := newFolder(t)
	name, err := addSample(f)
	if err = errors.Join(err, WriteFile(disk, "/d/secret", nil), WriteFile(disk, "/d/"+NoteFile, nil)); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{{"..", "secret"}, {name, "../../secret"}, {"", ""}, {DiscardedFile, "secret"}} {
		if _, err := f.Read(c[0], c[1], 0, 1); !errors.Is(err, ErrNoItem) {
			t.Errorf("reading %q: %v", c, err)
		}
	}
	if err := f.Delete(".."); !errors.Is(err, ErrNoItem) {
		t.Errorf("deleting the dir: %v", err)
	}
}

func TestListedItemIsNoLeftover(t *testing.T) {
	f := Folder{FS: vfs.NewMem(), Dir: "dir"}
	name, err := f.Add(Note{}, func(folder string) error { return WriteFile(f.FS, folder+"/"+DumpFile, []byte("data")) })
	if err != nil {
		t.Fatal(err)
	}
	if err := f.remove(name); err == nil || !f.has(name, DumpFile) {
		t.Errorf("the item's files are removed: %v", err)
	}
}
