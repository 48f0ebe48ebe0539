package aof

import (
	"errors"
	"testing"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

func TestMistakenCallsLeaveTheCurrentLog(t *testing.T) {
	disk := vfs.NewMem()
	l := &Log{o: Options{FS: disk, Folder: "dir/log", Name: "a"}}
	part := l.path(l.mu.manifest.newIncrement("a").Name)
	err := errors.Join(l.makeFolder(), l.writeManifest(&l.mu.manifest), vfs.Replace(disk, part, []byte("x"), 0o600, false))
	if err != nil {
		t.Fatal(err)
	}
	files, err := l.Files()
	if err != nil {
		t.Fatal(err)
	}
	for mistake, err := range map[string]error{
		"a manifest forgets a part":         l.writeManifest(&Manifest{}),
		"the parts were not duplicated":     files.RemoveParts(disk, "dir/elsewhere"),
		"the log is taken for an older one": RemoveReplaced(disk, l.o.Folder),
	} {
		if !errors.Is(err, datafile.ErrUnwarranted) {
			t.Errorf("%s: %v", mistake, err)
		}
	}
}
