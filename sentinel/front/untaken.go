package front

import (
	"bytes"
	"slices"
	"sync"

	"valkey/frontend/keep"
)

// untaken is what a session has sent to its server, and the server has not taken yet. Positions count the bytes of the
// connection since its handshake. The two goroutines of the session share it.
type untaken struct {
	buffers *sync.Pool // It has *bytes.Buffer.

	mu    sync.Mutex
	sent  uint64
	last  *bytes.Buffer // It has the last bytes before sent, and is nil if there are none.
	limit int           // Beyond so many bytes they are forgotten, until the server has caught up.
}

// add notes bytes that are about to be sent.
func (u *untaken) add(b []byte) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.sent += uint64(len(b))
	if u.last == nil {
		u.last = u.buffers.Get().(*bytes.Buffer)
	}
	if u.last.Len()+len(b) > u.limit {
		u.forget()
		return
	}
	u.last.Write(b)
}

// advance drops what a checkpoint says is taken.
func (u *untaken) advance(to keep.Checkpoint) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if to.Flags.Has(keep.LoggedIn) {
		u.limit = keep.CarriedMax
	}
	switch needed := u.sent - to.Taken; {
	case u.last == nil:
	case needed == 0:
		u.forget()
	case needed < uint64(u.last.Len()):
		u.last.Next(u.last.Len() - int(needed))
	}
}

// rewind ends a connection. It returns all that was sent beyond a position, or false if some of that is forgotten.
func (u *untaken) rewind(taken uint64) (rest []byte, whole bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.last != nil {
		rest = slices.Clone(u.last.Bytes())
		u.forget()
	}
	needed := u.sent - taken
	u.sent = 0
	if needed > uint64(len(rest)) {
		return nil, false
	}
	return rest[len(rest)-int(needed):], true
}

func (u *untaken) forget() {
	if u.last.Cap() <= untakenPooledMax {
		u.last.Reset()
		u.buffers.Put(u.last)
	}
	u.last = nil
}
