package dumps

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPruneDeletesOnlyOlderFilesOfItsSeries(t *testing.T) {
	folder := t.TempDir()
	const written = "a%2Fb-20200101T000000Z.rdb" // The clock was set back.
	stays := map[string]bool{
		written: true, "a%2Fb-20260103T000000Z.rdb": true,
		"a%2Fb-20260102T000000Z.rdb": false, "a%2Fb-20260101T000000Z.rdb": false,
		"a%2Fb-20260101T000000Z.kept.rdb": true, "a%2Fb-20260101T000000Z.rdb.gz": true,
		"a%2Fb-2-20260101T000000Z.rdb": true, "-20260101T000000Z.rdb": true, "dump.rdb": true,
	}
	for name := range stays {
		must(t, os.WriteFile(filepath.Join(folder, name), nil, 0o600))
	}
	s, err := NewSeries(folder+"/", "a/b")
	must(t, err)
	if s.Prune(1, filepath.Join(folder, "missing.rdb")) == nil {
		t.Error("backups gave way to one that does not exist")
	}
	must(t, s.Prune(2, filepath.Join(folder, written)))
	for name, want := range stays {
		if got := Exists(filepath.Join(folder, name)); got != want {
			t.Errorf("%s exists: %t", name, got)
		}
	}
	for _, bad := range []string{"", "-", filepath.Join(folder, written), filepath.Join(folder, "not", "mounted")} {
		if _, err := NewSeries(bad, "m"); err == nil {
			t.Errorf("%q is taken for a folder", bad)
		}
	}
}

func TestDraftsOfOneFileExcludeEachOther(t *testing.T) {
	name := filepath.Join(t.TempDir(), "b.rdb")
	if err := os.WriteFile(name+".partial", []byte("of a killed run"), 0o644); err != nil {
		t.Fatal(err)
	}
	d, err := NewDraft(name)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := NewDraft(name); err == nil {
		t.Error("a second draft takes the place of the first")
	}
	d.Drop()
	if left, _ := filepath.Glob(name + "*"); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
}
