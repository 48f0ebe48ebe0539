package dumps

import (
	"context"
	"io"
	"os"
	"time"

	"valkey/cli/report"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// Workspace opens, downloads and verifies dumps. Its files stay open until it is closed.
type Workspace struct {
	// HasRecentServers spares Fetch its test for release 0.4.0, which a user with few rights is denied.
	HasRecentServers bool

	ui *report.Console
	// timeout limits the wait for a server's dump to begin.
	timeout time.Duration
	open    []io.Closer
}

// NewWorkspace returns a workspace that reports its progress to ui.
func NewWorkspace(ui *report.Console, timeout time.Duration) *Workspace {
	return &Workspace{ui: ui, timeout: timeout}
}

// Hold makes the workspace close c together with its files.
func (w *Workspace) Hold(c io.Closer) { w.open = append(w.open, c) }

// Close closes all files, which frees the disk space of the scratch files.
func (w *Workspace) Close() {
	for _, f := range w.open {
		_ = f.Close() // The file was only read, or is a scratch file.
	}
}

// ScratchFile creates a temporary file in folder and unlinks it at once, so that not even a killed task leaves it
// behind.
func (w *Workspace) ScratchFile(folder string) (*os.File, error) {
	f, err := os.CreateTemp(folder, ".restore-*.tmp")
	if err != nil {
		return nil, err
	}
	w.open = append(w.open, f)
	return f, datafile.Remove(vfs.OS{}, f.Name(), datafile.Temporary)
}

// Save puts the dump that write produces into the file name, once it is verified and vet, if not nil, accepts it.
func (w *Workspace) Save(ctx context.Context, name string, write func(io.Writer) error, vet func(*Dump) error) error {
	d, err := NewDraft(name)
	if err != nil {
		return err
	}
	defer d.Drop()
	if err := write(d); err != nil {
		return err
	}
	written, err := w.Verify(ctx, d.Name(), d)
	if err == nil && vet != nil {
		err = vet(written)
	}
	if err != nil {
		return err
	}
	return d.Install()
}
