package snapshot

import (
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"

	"valkey/internal/vfs"
	"valkey/internal/wake"
	"valkey/store"
	"valkey/store/rdb"
)

// spiller moves old values out of memory while Out takes too little. A draft keeps its place in the queue, and is
// copied from the file when its turn comes.
type spiller struct {
	job      *Job
	wake     chan struct{} // capacity 1: there is too much in memory
	progress chan struct{} // capacity 1: something has been moved, or nothing can be
	stop     chan struct{}
	ended    chan struct{}
	once     sync.Once

	asked, served atomic.Int64 // calls of ask, and how many of them are dealt with
	// unusable is why the file could not be begun, or nil. Old values then stay in memory, as far as its limit allows.
	unusable atomic.Pointer[error]

	// Of its goroutine, and of whoever has called end.
	file  vfs.File
	enc   *rdb.Sealer
	used  bool // the file has something that will be read
	piece []byte
	buf   []byte // of the encoding goroutine, to copy
}

var errNoSpill = errors.New("there is no file for them")

func (s *spiller) start(j *Job) {
	s.job = j
	s.wake = make(chan struct{}, 1)
	s.progress = make(chan struct{}, 1)
	s.stop = make(chan struct{})
	s.ended = make(chan struct{})
	go s.run() // the job's own; it ends with stop, or when the job has failed
}

// ask has old values moved to the file.
func (s *spiller) ask() {
	if s.unusable.Load() == nil {
		s.asked.Add(1)
		wake.Up(s.wake)
	}
}

// busy reports whether waiting for the spiller may free memory.
func (s *spiller) busy() bool { return s.served.Load() < s.asked.Load() && s.unusable.Load() == nil }

// end waits for the goroutine. It may be called again.
func (s *spiller) end() {
	s.once.Do(func() { close(s.stop) })
	<-s.ended
}

func (s *spiller) run() {
	defer close(s.ended)
	for {
		select {
		case <-s.stop:
			return
		case <-s.job.quit:
			return
		case <-s.wake:
			asked := s.asked.Load()
			if err := s.drain(); err != nil {
				s.giveUp(fmt.Errorf("set old values aside: %w", err))
				return
			}
			s.served.Store(asked)
			wake.Up(s.progress)
		}
	}
}

// giveUp ends a job whose file has filled the disk, so that others get the room back. A job that could not even begin
// its file goes on: a server without a writable folder still has to serve its replicas.
func (s *spiller) giveUp(err error) {
	if s.used || errors.Is(err, ErrSpillFull) {
		s.job.fail(err)
		return
	}
	s.close()
	s.unusable.Store(&err)
	wake.Up(s.progress)
}

// drain writes old values to the file until few are left in memory.
func (s *spiller) drain() error {
	j := s.job
	for j.inMemory() > j.o.limits.spillFrom/2 && j.failed.Load() == nil {
		moved, err := s.spillSome()
		wake.Up(j.wake) // the encoding goroutine may wait for this very chunk
		if !moved || err != nil {
			return err
		}
		wake.Up(s.progress)
		j.roomMade()
	}
	return nil
}

func (s *spiller) spillSome() (moved bool, err error) {
	q := &s.job.queue
	var id pieceID
	if id, s.piece = q.kept.newest(s.piece[:0]); len(s.piece) > 0 {
		return true, s.spillPiece(id, s.piece)
	}
	if c, p := q.currentOrphan(s.job.o.limits.queue); p != nil {
		return true, s.spillOrphan(c, p)
	}
	if c := q.newest(); c != nil {
		return true, s.spillChunk(c)
	}
	return false, nil
}

// write adds to the file, and returns where that begins.
func (s *spiller) write(add func() error) (at int64, err error) {
	if s.file == nil {
		if err := s.open(); err != nil {
			return 0, err
		}
	}
	at = s.enc.Written()
	if err = add(); err == nil {
		err = s.enc.Flush()
	}
	if err == nil && s.enc.Written() > s.job.o.limits.spill {
		err = ErrSpillFull
	}
	s.used = s.used || err == nil
	return at, err
}

func (s *spiller) spillChunk(c *chunk) error {
	j := s.job
	at, err := s.write(func() error { return s.enc.Seal(c.draft) })
	if err != nil {
		j.queue.unspilled(c)
		return err
	}
	j.encoded.Add(int64(c.keys))
	j.queue.spilled(c, at, s.enc.Written()-at)
	return nil
}

func (s *spiller) spillPiece(id pieceID, piece []byte) error {
	at, err := s.write(func() error { return s.enc.Raw(piece) })
	if err == nil {
		s.job.queue.kept.spilled(id, at)
	}
	return err
}

// spillOrphan moves a value that the encoder is in the middle of, and may be for as long as Out likes.
func (s *spiller) spillOrphan(c *chunk, p *store.Pinned) error {
	j := s.job
	for id := (pieceID{of: p}); id.number*keptBytes < len(p.Bytes()) && j.failed.Load() == nil; id.number++ {
		var wanted bool
		if s.piece, wanted = j.queue.kept.lacking(s.piece[:0], id); !wanted {
			return nil
		}
		if len(s.piece) == 0 {
			continue
		}
		if err := s.spillPiece(id, s.piece); err != nil {
			return err
		}
	}
	if j.failed.Load() == nil {
		j.queue.orphanMoved(c, p)
	}
	return nil
}

// open makes the file and takes its name away again: it goes with the process, however that ends.
func (s *spiller) open() error {
	fsys, name := s.job.o.FS, s.job.o.Spill
	if name == "" {
		return errNoSpill
	}
	f, err := fsys.Create(name, 0o600)
	if err != nil {
		return err
	}
	s.file, s.enc = f, rdb.NewSealer(f, s.job.sealOptions())
	return fsys.Remove(name)
}

// copyTo adds a chunk that was spilled to the snapshot.
func (s *spiller) copyTo(to *rdb.Sealer, c *chunk) error {
	if s.buf == nil {
		s.buf = make([]byte, rawBytes)
	}
	for at, end := c.at, c.at+c.size; at < end; at += rawBytes {
		part := s.buf[:min(rawBytes, end-at)]
		s.read(part, at)
		if err := s.job.failed.Load(); err != nil {
			return *err
		}
		if err := to.Raw(part); err != nil {
			return err
		}
	}
	return nil
}

// read fills dst from the file, or fails the job.
func (s *spiller) read(dst []byte, at int64) {
	if _, err := io.ReadFull(io.NewSectionReader(s.file, at, int64(len(dst))), dst); err != nil {
		s.job.fail(fmt.Errorf("read old values back: %w", err))
	}
}

// written is how much has gone to the file.
func (s *spiller) written() int64 {
	if s.enc == nil {
		return 0
	}
	return s.enc.Written()
}

func (s *spiller) close() {
	if s.file != nil {
		_ = s.file.Close() // it has no name any more: nothing is lost
		s.file = nil
	}
}
