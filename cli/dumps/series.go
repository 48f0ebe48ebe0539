package dumps

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// seriesLayout is the time layout of the suffix of a dated backup's name. Times are in UTC, so that names sort by age
// despite daylight saving time.
const seriesLayout = "-20060102T150405Z.rdb"

// Series is the dated backups of one primary in a folder. Files with any other name are never touched.
type Series struct {
	folder string
	prefix string
}

// NewSeries returns the series of primary in folder, after checking that it is writable. The folder may be missing, but
// its parent must exist.
func NewSeries(folder, primary string) (*Series, error) {
	s := &Series{folder: filepath.Clean(folder), prefix: url.PathEscape(primary)}
	info, err := os.Stat(s.folder)
	switch {
	case folder == "" || folder == StandardStream || err == nil && !info.IsDir():
		err = fmt.Errorf("--keep needs a folder, and %q is none", folder)
	case errors.Is(err, fs.ErrNotExist):
		err = CheckWritable(filepath.Dir(s.folder))
	case err == nil:
		err = CheckWritable(s.folder)
	}
	return s, err
}

// NewDraft creates the draft of the next dated file. All drafts of a series share one temporary name, so concurrent
// runs exclude each other, and killed runs do not accumulate files.
func (s *Series) NewDraft() (*Draft, error) {
	if err := os.Mkdir(s.folder, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	d, err := NewDraft(filepath.Join(s.folder, s.prefix))
	if err != nil {
		return nil, err
	}
	for ; ; time.Sleep(time.Second / 10) { // The last run may have been in the same second.
		d.Final = filepath.Join(s.folder, s.prefix+time.Now().UTC().Format(seriesLayout))
		if !Exists(d.Final) && !Exists(KeptName(d.Final)) {
			return d, nil
		}
	}
}

// KeptName returns a new name for a dated backup file that no longer matches its [Series], so that Prune never deletes
// it.
func KeptName(file string) string { return strings.TrimSuffix(file, ".rdb") + ".kept.rdb" }

// Files lists the series, the newest first.
func (s *Series) Files() (names []string, err error) {
	entries, err := os.ReadDir(s.folder)
	for _, entry := range slices.Backward(entries) {
		date, ours := strings.CutPrefix(entry.Name(), s.prefix)
		if _, err := time.Parse(seriesLayout, date); ours && err == nil && entry.Type().IsRegular() {
			names = append(names, filepath.Join(s.folder, entry.Name()))
		}
	}
	return names, err
}

// Prune deletes all but the newest keep files. The file written always counts among those, even if the clock was set
// back, so nothing is deleted if it is missing.
func (s *Series) Prune(keep int, written string) error {
	others, err := s.Files()
	others = slices.DeleteFunc(others, func(name string) bool { return name == written })
	succeeded := func(string) error { return datafile.If(Exists(written)) }
	for _, name := range others[min(keep-1, len(others)):] {
		err = errors.Join(err, datafile.Remove(vfs.OS{}, name, succeeded))
	}
	return err
}
