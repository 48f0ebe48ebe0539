package primary

import (
	"sync/atomic"

	"valkey/internal/vfs"
)

// fileFeed sends an RDB file to a replica. It reads on the event loop: the file was just written and is in the page
// cache, so a read is only a memory copy. Next and Sent belong to the goroutine that pulls; another goroutine may close
// the file meanwhile.
type fileFeed struct {
	file vfs.File
	size int64
	// wake is called when the file has been sent, or a read has failed.
	wake func()

	at  int64
	buf []byte
	// have is the number of valid bytes in buf, and given is how many of them have been sent.
	have, given int

	done, failed atomic.Bool
}

// fileFeedBytes is how much of the file is read at once.
const fileFeedBytes = 64 << 10

func newFileFeed(f vfs.File, size int64, wake func()) *fileFeed {
	return &fileFeed{file: f, size: size, wake: wake, buf: make([]byte, fileFeedBytes)}
}

// Next returns up to limit unsent bytes of the file.
func (f *fileFeed) Next(limit int) []byte {
	if f.given == f.have && f.at < f.size && !f.failed.Load() {
		f.read()
	}
	return f.buf[f.given:min(f.have, f.given+limit)]
}

func (f *fileFeed) read() {
	f.given, f.have = 0, 0
	n, err := f.file.ReadAt(f.buf[:min(int64(len(f.buf)), f.size-f.at)], f.at)
	if n == 0 && err != nil {
		f.failed.Store(true)
		f.wake()
		return
	}
	f.have = n
	f.at += int64(n)
}

// Sent consumes n of the bytes that Next returned.
func (f *fileFeed) Sent(n int) {
	f.given += n
	if f.given == f.have && f.at == f.size {
		f.done.Store(true)
		f.wake()
	}
}

// close closes the file. It was only read, so an error can lose nothing.
func (f *fileFeed) close() { _ = f.file.Close() }
