package datafile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"valkey/internal/vfs"
)

func TestOnlyAWarrantDestroysAFile(t *testing.T) {
	disk := vfs.OS{}
	operations := map[string]func(name string, w Warrant) error{
		"create": func(name string, w Warrant) error {
			f, err := Create(disk, name, 0o600, w)
			if err != nil {
				return err
			}
			return f.Close()
		},
		"write":      func(name string, w Warrant) error { return Write(disk, name, nil, 0o600, w) },
		"rename":     func(name string, w Warrant) error { return Rename(disk, name+".new", name, w) },
		"remove":     func(name string, w Warrant) error { return Remove(disk, name, w) },
		"remove all": RemoveAll,
		"truncate":   func(name string, w Warrant) error { return Truncate(disk, name, 1, w) },
	}
	for what, destroy := range operations {
		for i, c := range []struct {
			file    string
			warrant Warrant
			stays   bool
		}{
			{"dump.rdb", nil, true}, {"dump.rdb", Temporary, true}, {"dump.rdb", Vacant(disk), true},
			{"dump.rdb", Ordered, false}, {"temp-1.rdb", Temporary, false}, {"dump.rdb.partial", Temporary, false},
		} {
			name := filepath.Join(t.TempDir(), c.file)
			err := errors.Join(os.WriteFile(name, []byte("data"), 0o600), os.WriteFile(name+".new", nil, 0o600))
			if err != nil {
				t.Fatal(err)
			}
			err = destroy(name, c.warrant)
			left, _ := os.ReadFile(name)
			if errors.Is(err, ErrUnwarranted) != c.stays || (string(left) == "data") != c.stays {
				t.Errorf("%s, case %d: %q is left: %v", what, i, left, err)
			}
		}
	}
}

func TestOnlyAWholeCopyIsAWarrant(t *testing.T) {
	for duplicate, want := range map[string]error{
		"whole": nil, "short": ErrUnwarranted, "missing": ErrUnwarranted, "./original": ErrUnwarranted,
	} {
		disk := vfs.NewMem()
		for name, content := range map[string]string{"original": "data", "whole": "data", "short": "dat"} {
			if err := Write(disk, name, []byte(content), 0o600, Vacant(disk)); err != nil {
				t.Fatal(err)
			}
		}
		if err := Remove(disk, "original", CopiedTo(disk, duplicate)); !errors.Is(err, want) {
			t.Errorf("with the copy %s: got %v, want %v", duplicate, err, want)
		}
	}
}
