package frontport

import (
	"errors"
	"io"
	"time"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/protocol/keep"
)

// support is one question to a route's primary: whether it keeps sessions. All new clients share it, so that a crowd
// costs one dial.
type support struct {
	// done is closed once the other fields are set.
	done chan struct{}
	// err is nil if the primary keeps sessions, and core.ErrNoSessions if it does not.
	err     error
	endedAt time.Time
}

func (s *support) isDone() bool {
	select {
	case <-s.done:
		return true
	default:
		return false
	}
}

// isOutdated reports whether to ask again.
func (s *support) isOutdated() bool {
	switch {
	case !s.isDone() || s.err == nil:
		return false
	case errors.Is(s.err, core.ErrNoSessions):
		return time.Since(s.endedAt) > askSupportEvery
	}
	return time.Since(s.endedAt) >= core.DialPause
}

// keepsSessions reports whether the primary is known to.
func (r *route) keepsSessions() bool {
	s := r.support.Load()
	return s != nil && s.isDone() && s.err == nil
}

// awaitSupport returns core.ErrNoSessions if the primary does not keep sessions. That must be known before the client's
// TLS handshake, because the port passes TLS through to such a server undecrypted.
func (d *dispatcher) awaitSupport(r *route, from core.Entry, limit time.Duration) error {
	s := d.inquire(r, from)
	select {
	case <-s.done:
	case <-time.After(limit):
		return errNoAnswer
	}
	if errors.Is(s.err, core.ErrNoSessions) {
		d.warnOfOlder.Do(func() {
			d.port.options.Log.Warn().Str("primary", r.primary).
				Msg("The primary keeps no sessions, as it is Valkey or an earlier release; a failover closes its connections")
		})
	}
	return s.err
}

// inquire returns the route's question, and begins one if none is current.
func (d *dispatcher) inquire(r *route, from core.Entry) *support {
	for {
		last := r.support.Load()
		if last != nil && !last.isOutdated() {
			return last
		}
		if next := (&support{done: make(chan struct{})}); r.support.CompareAndSwap(last, next) {
			d.port.running.Go(func() { // The goroutine ends with the route at the latest.
				next.err, next.endedAt = d.askForSessions(r, from), time.Now()
				if next.err == nil || errors.Is(next.err, core.ErrNoSessions) {
					r.isRelayed.Store(next.err != nil)
				}
				close(next.done)
			})
			return next
		}
	}
}

// askForSessions asks on behalf of all clients. So it does without the front port's certificate if the primary rejects
// that, since the primary may still take the clients that have none.
func (d *dispatcher) askForSessions(r *route, from core.Entry) error {
	err := d.askForSessionsAs(r, core.Entry{Local: from.Local, Certified: true})
	if isAlert(err) && d.askForSessionsAs(r, core.Entry{Local: from.Local}) == nil {
		return nil
	}
	return err
}

// askForSessionsAs uses a throwaway connection. That has small packets, since the path may drop the full-sized ones of
// a TLS handshake.
func (d *dispatcher) askForSessionsAs(r *route, from core.Entry) error {
	how := core.Dial{From: from, SmallPackets: true}
	w, _, err := d.dialLink(r.ctx, r, how)
	if errors.Is(err, core.ErrNoLinks) && r.isAdapted.Load() {
		return nil
	}
	if errors.Is(err, core.ErrNoLinks) {
		w, err = d.dialWire(r.ctx, r, how, func(server io.ReadWriter) error {
			answer, err := request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.New))
			if err != nil || answer == keep.OK {
				return err
			}
			return core.RefusalOf(answer)
		})
	}
	if err == nil {
		w.Close()
	}
	return err
}
