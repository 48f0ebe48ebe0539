package quorum

import (
	"context"
	"sync/atomic"

	"valkey/internal/vfs"
)

// diskProbe tests the log's disk, to which an idle group writes nothing.
//
// It writes to the lock file and not to the log, so that it never delays an entry, and does not use up the space that
// the log has reserved. The file keeps its first block. So on a full disk the probe works, as the log does.
type diskProbe struct {
	// logError is the error of the write that the log is retrying, or nil.
	logError atomic.Pointer[error]
	file     vfs.File
}

func (p *diskProbe) run() error {
	if err := p.logError.Load(); err != nil {
		return *err
	}
	if _, err := p.file.Write([]byte{'\n'}); err != nil {
		return err
	}
	if err := p.file.Truncate(1); err != nil {
		return err
	}
	return p.file.Sync()
}

// ProbeDisk makes a durable write beside the log, and returns why this member could not store an entry now, or nil. If
// the disk hangs, it returns when ctx ends. Calls must not overlap.
func (g *Group) ProbeDisk(ctx context.Context) error {
	outcome := make(chan error, 1)
	go func() { outcome <- g.probe.run() }() // The goroutine ends when the disk answers.
	select {
	case err := <-outcome:
		return err
	case <-ctx.Done():
		return ErrClosed
	}
}
