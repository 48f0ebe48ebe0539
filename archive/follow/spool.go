package follow

import (
	"fmt"
	"io"
	"os"
	"sync/atomic"

	"valkey/cli/report"
	"valkey/internal/vfs"
)

// spool is the disk space for what has yet to be uploaded. Its files have no names, so a killed process leaves none.
type spool struct {
	folder string
	// limit bounds queued, the bytes of the finished segments. used is the size of all files.
	limit        int64
	queued, used atomic.Int64
}

// spaceStep is how much a file grows between two looks at the free space.
const spaceStep = 1 << 20

// check fails unless the folder takes files.
func (s *spool) check() error {
	f, err := s.create()
	if err == nil {
		f.release()
	}
	return err
}

// checkLimit fails if no further segment may be begun.
func (s *spool) checkLimit() error {
	if queued := s.queued.Load(); queued >= s.limit {
		return fmt.Errorf("%s wait for their upload, which is all that --spool-max allows", report.Size(queued))
	}
	return nil
}

// checkSpace leaves half of the free space to others, since a server may share the disk.
func (s *spool) checkSpace() error {
	if free, _, known := vfs.Space(vfs.OS{}, s.folder); known && s.used.Load() > free {
		return fmt.Errorf("the spool has taken half of the free space in %s: see --spool", s.folder)
	}
	return nil
}

// spoolFile is appended to by one goroutine, and closed when its last holder releases it.
type spoolFile struct {
	spool   *spool
	file    *os.File
	size    int64
	holders atomic.Int32
}

func (s *spool) create() (*spoolFile, error) {
	file, err := os.CreateTemp(s.folder, ".valkey-archive-*")
	if err != nil {
		return nil, fmt.Errorf("cannot use the folder of --spool: %w", err)
	}
	f := &spoolFile{spool: s, file: file}
	f.holders.Store(1)
	if err := os.Remove(file.Name()); err != nil {
		f.release()
		return nil, err
	}
	return f, nil
}

func (f *spoolFile) Write(b []byte) (int, error) {
	if (f.size+int64(len(b)))/spaceStep != f.size/spaceStep {
		if err := f.spool.checkSpace(); err != nil {
			return 0, err
		}
	}
	n, err := f.file.Write(b)
	f.size += int64(n)
	f.spool.used.Add(int64(n))
	return n, err
}

// from returns what has been written from offset on.
func (f *spoolFile) from(offset int64) *io.SectionReader {
	return io.NewSectionReader(f.file, offset, f.size-offset)
}

func (f *spoolFile) release() {
	if f.holders.Add(-1) == 0 {
		_ = f.file.Close() // The content is no longer needed.
		f.spool.used.Add(-f.size)
	}
}
