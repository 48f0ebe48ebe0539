package setaside

import (
	"errors"
	"path"
)

// MarkerFile exists in the dir of a server that has been in strict mode; its content does not matter. Unlike the
// in-sync set recorded in the data, it survives damage, edits and full syncs.
const MarkerFile = "strict-mode-was-on"

const markerText = "This server has been in strict mode. While this file exists, it acts on set-aside auto.\n"

// WasStrict reports whether the marker exists.
func (f Folder) WasStrict() bool {
	_, err := f.FS.Stat(path.Join(f.Dir, MarkerFile))
	return err == nil
}

// MarkStrict creates MarkerFile, durably.
func (f Folder) MarkStrict() error {
	if f.WasStrict() {
		return nil
	}
	return errors.Join(WriteFile(f.FS, path.Join(f.Dir, MarkerFile), []byte(markerText)), f.FS.SyncDir(f.Dir))
}
