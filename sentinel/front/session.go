package front

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"valkey/frontend/keep"
	"valkey/internal/wake"
)

// session is a client whose connection outlasts those to its servers. One goroutine forwards its requests. Another
// forwards the replies, and finds the next server when one has gone.
type session struct {
	keeper    *keeper
	client    *wire
	certified bool // The client has shown a valid certificate.
	ctx       context.Context
	end       context.CancelFunc
	untaken   untaken

	// sending is held for each write to the server, and all the time while there is none. It guards the next two fields.
	sending    sync.Mutex
	server     *upstream
	inputEnded bool

	waits  atomic.Bool   // The client has sent something that waits for sending.
	wanted chan struct{} // It holds one signal that waits was set.
}

// upstream is a session's connection to one server.
type upstream struct {
	*wire
	via    *route
	frames keep.Decoder
	stale  atomic.Bool   // The route has ended.
	gone   chan struct{} // It is closed once the session has given the connection up.
}

// forwardRequests runs until the client's input ends. One that closes only its sending side still gets its replies.
func (s *session) forwardRequests() {
	for s.ctx.Err() == nil {
		b, err := s.client.next()
		if err != nil && !errors.Is(err, io.EOF) {
			s.end()
			return
		}
		s.lockServer()
		if err != nil {
			s.inputEnded = true
			s.server.endOutput()
			s.sending.Unlock()
			return
		}
		s.send(b)
		s.sending.Unlock()
	}
}

// lockServer takes sending once the session has a server that the sentinels still name, or has ended.
func (s *session) lockServer() {
	for {
		if !s.sending.TryLock() {
			s.waits.Store(true)
			wake.Up(s.wanted)
			s.sending.Lock()
			s.waits.Store(false)
		}
		server := s.server
		if !server.stale.Load() || s.ctx.Err() != nil {
			return
		}
		s.sending.Unlock()
		<-server.gone
	}
}

func (s *session) send(b []byte) {
	s.untaken.add(b)
	_, _ = s.server.Write(b) // The server's last frames say what has become of it.
}

// forwardReplies runs until the session ends.
func (s *session) forwardReplies(server *upstream) {
	for server != nil {
		s.copyFrom(server)
		server.abort()
		s.sending.Lock()
		close(server.gone)
		var carried []byte
		if server, carried = s.move(server); server == nil {
			s.end()
			s.sending.Unlock()
			return
		}
		s.server = server
		// The server may answer before it has read all of this, so the replies have to flow meanwhile.
		s.keeper.port.running.Go(func() { // It ends with the connection at the latest.
			defer s.sending.Unlock()
			if len(carried) > 0 {
				s.send(carried)
			}
			if s.inputEnded {
				s.server.endOutput()
			}
		})
	}
}

// copyFrom forwards a server's replies until it hands the session over, or fails. Once the sentinels name another
// server, it fails when it has kept the session waiting for farewellMax in all.
func (s *session) copyFrom(server *upstream) {
	defer server.release()
	defer context.AfterFunc(s.ctx, server.abort)()
	defer context.AfterFunc(server.via.ctx, func() {
		server.stale.Store(true)
		_ = server.SetReadDeadline(time.Now().Add(farewellMax)) // It fails only if the connection is closed.
	})()
	for patience := farewellMax; !server.frames.Checkpoint.Flags.Has(keep.Moved); {
		var deadline time.Time
		if server.stale.Load() { // The time that a slow client takes does not count.
			deadline = time.Now().Add(patience)
			_ = server.SetReadDeadline(deadline)
		}
		b, err := server.next()
		if err != nil {
			return
		}
		if !deadline.IsZero() {
			patience = time.Until(deadline)
		}
		if b, err = server.frames.Decode(b); err == nil {
			s.untaken.advance(server.frames.Checkpoint)
			if len(b) > 0 {
				_, err = s.client.Write(b)
			}
		}
		if err != nil {
			s.end()
			return
		}
	}
}

// move returns the next server and the requests that it has to get first, or nil if the session cannot continue.
func (s *session) move(from *upstream) (to *upstream, carried []byte) {
	last, stats := from.frames.Checkpoint, s.keeper.port.stats
	rest, whole := s.untaken.rewind(last.Taken)
	handedOver := last.Flags.Has(keep.Moved)
	idle := last.Flags.Has(keep.Idle) && len(rest) == 0
	switch {
	case s.ctx.Err() != nil, s.inputEnded && !handedOver:
		return nil, nil
	case !whole || !handedOver && !idle:
		stats.closed.Add(1)
		return nil, nil
	}
	stats.detached.Add(1)
	defer stats.detached.Add(-1)
	began := time.Now()
	to, err := s.reattach(from)
	if err != nil {
		stats.closed.Add(1)
		if s.ctx.Err() == nil && !errors.Is(err, keep.ErrClosed) {
			s.keeper.port.refusals.Warn().Stringer("client", s.client.RemoteAddr()).Err(err).
				Msg("A session cannot continue; further ones may not be logged")
		}
		return nil, nil
	}
	if s.client.gaveUp(began) {
		to.abort()
		return nil, nil
	}
	stats.moved.Add(1)
	return to, slices.Concat(from.frames.Waiting, rest)
}

// reattach resumes the session on the primary. An idle session waits for one for as long as its client does not mind:
// Options.Wait counts from when that sends something.
func (s *session) reattach(from *upstream) (*upstream, error) {
	port, flags := s.keeper.port, from.frames.Checkpoint.Flags
	var deadline time.Time
	pause := dialPause
	if flags.Has(keep.Moved) { // The sentinels are about to name the successor.
		s.await(from.via, askPeriod, nil)
	}
	for {
		if deadline.IsZero() && (flags.Has(keep.Moved|keep.Caches) || s.waits.Load()) {
			deadline, pause = time.Now().Add(port.options.Wait), dialPause
		}
		r := port.follower.route.Load()
		to, err := s.attach(r, from.frames.State, dialMax)
		if isFinal(err) || s.ctx.Err() != nil {
			return to, err
		}
		if !deadline.IsZero() && time.Now().After(deadline) {
			return nil, errNoPrimary(port.options.Name, port.options.Wait, err.Error())
		}
		s.await(r, pause, s.wanted)
		pause = min(2*pause, idlePauseMax)
		if !deadline.IsZero() {
			pause = min(pause, askPeriod)
		}
	}
}

// await waits for the end of a route, for at most a pause, or until a signal comes.
func (s *session) await(r *route, pause time.Duration, signal <-chan struct{}) {
	select {
	case <-s.ctx.Done():
	case <-r.ctx.Done():
	case <-signal:
	case <-time.After(pause):
	}
}
