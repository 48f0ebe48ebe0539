package place_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"
)

func TestFolderGivesRacingWritersOneID(t *testing.T) {
	root := filepath.Join(t.TempDir(), "new")
	ids, errs := make([]string, 16), make([]error, 16)
	var writers sync.WaitGroup
	for i := range ids {
		p := open(t, root)
		writers.Go(func() { ids[i], errs[i] = p.Prepare(t.Context()) })
	}
	writers.Wait()
	must(t, errors.Join(errs...))
	must(t, os.Rename(root, root+"-elsewhere"))
	ids = slices.Compact(append(ids, prepare(t, open(t, root+"-elsewhere"))))
	if len(ids) != 1 {
		t.Errorf("the ids are %v", ids)
	}
}

func TestFolderIsPrivateAndNeverOverwrites(t *testing.T) {
	p := open(t, filepath.Join(t.TempDir(), "new"))
	prepare(t, p)
	must(t, p.Put(t.Context(), "a/b", section([]byte("first"))))
	must(t, p.Put(t.Context(), "a/b", section([]byte("again"))))
	wantError(t, p.Put(t.Context(), "a/b", section([]byte("longer"))), "exists already")
	wantObject(t, p, "a/b", []byte("first"))
	must(t, filepath.Walk(p.String(), func(path string, info fs.FileInfo, err error) error {
		if err == nil && info.Mode()&0o077 != 0 {
			t.Errorf("%s has the mode %v", path, info.Mode())
		}
		return err
	}))
}

func TestFolderThatVanishesIsNotRecreated(t *testing.T) {
	root := filepath.Join(t.TempDir(), "mount")
	p := open(t, root)
	_, err := p.List(t.Context(), "")
	wantError(t, err, "does not exist")
	prepare(t, p)
	wantRefusals := func() {
		t.Helper()
		_, preparing := p.Prepare(t.Context())
		_, listing := p.List(t.Context(), "a")
		_, getting := p.Get(t.Context(), "a/b")
		for _, err := range []error{preparing, listing, getting, p.Put(t.Context(), "a/b", section(nil))} {
			wantError(t, err, "unmounted")
		}
	}
	must(t, os.Rename(root, root+"-away"))
	wantRefusals()
	must(t, os.Mkdir(root, 0o700))
	wantRefusals()
	must(t, os.Remove(root))
	must(t, os.Rename(root+"-away", root))
	must(t, p.Put(t.Context(), "a/b", section(nil)))
}

func TestFolderRemovesOnlyStaleDrafts(t *testing.T) {
	root := t.TempDir()
	prepare(t, open(t, root))
	stale, live := root+"/.drafts/stale", root+"/.drafts/live"
	must(t, errors.Join(os.WriteFile(stale, nil, 0o600), os.WriteFile(live, nil, 0o600)))
	must(t, os.Chtimes(stale, time.Time{}, time.Now().Add(-2*time.Hour)))
	p := open(t, root)
	prepare(t, p)
	wantList(t, p, "")
	if left, err := filepath.Glob(root + "/.drafts/*"); !slices.Equal(left, []string{live}) {
		t.Errorf("the drafts are %v: %v", left, err)
	}
}
