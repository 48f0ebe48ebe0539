package tasks

import (
	"context"
	"io"
	"os"
	"time"

	"valkey/cli/report"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
)

// workspace opens, downloads and verifies dumps. Its files stay open until it is closed.
type workspace struct {
	ui *report.Console
	// timeout limits the wait for a server's dump to begin.
	timeout time.Duration
	open    []io.Closer
}

func (w *workspace) close() {
	for _, f := range w.open {
		_ = f.Close() // The file was only read, or is a scratch file.
	}
}

// scratchFile creates a temporary file in folder and unlinks it at once, so that not even a killed task leaves it
// behind.
func (w *workspace) scratchFile(folder string) (*os.File, error) {
	f, err := os.CreateTemp(folder, ".restore-*.tmp")
	if err != nil {
		return nil, err
	}
	w.open = append(w.open, f)
	return f, datafile.Remove(vfs.OS{}, f.Name(), datafile.Temporary)
}

// save puts the dump that write produces into the file name, once it is verified and vet, if not nil, accepts it.
func (w *workspace) save(ctx context.Context, name string, write func(io.Writer) error, vet func(*dump) error) error {
	d, err := newDraft(name)
	if err != nil {
		return err
	}
	defer d.drop()
	if err := write(d); err != nil {
		return err
	}
	written, err := w.verify(ctx, d.Name(), d)
	if err == nil && vet != nil {
		err = vet(written)
	}
	if err != nil {
		return err
	}
	return d.install()
}
