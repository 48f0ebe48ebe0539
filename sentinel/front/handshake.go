package front

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"valkey/frontend/keep"
	"valkey/frontend/resp"
)

// attach connects a session to the primary of a route. The state is nil for a new session. limit is for the dial.
func (s *session) attach(r *route, state []byte, limit time.Duration) (*upstream, error) {
	if r.primary == "" {
		return nil, errors.New(r.why)
	}
	conn, err := dial(r, s.client, limit)
	if err != nil {
		return nil, err
	}
	w, err := newWire(conn, &s.keeper.chunks)
	if err == nil {
		err = s.introduce(w, r, state)
	}
	if err != nil {
		_ = conn.Close() // No request of the client was sent.
		return nil, err
	}
	return &upstream{wire: w, via: r, gone: make(chan struct{})}, nil
}

func (s *session) introduce(w *wire, r *route, state []byte) error {
	if config := s.keeper.certificates.toServer(s.certified); config != nil {
		w.Conn = tls.Client(w.socket, config)
	}
	if err := w.SetDeadline(time.Now().Add(s.keeper.port.options.Wait)); err != nil {
		return err
	}
	spare := context.AfterFunc(r.ctx, w.abort)
	err := shakeHands(w, state)
	if !spare() {
		return r.ctx.Err()
	}
	if errors.Is(err, errNoSessions) {
		r.support.Store(nil) // The server may have been replaced by an older one.
	}
	return errors.Join(err, w.SetDeadline(time.Time{}))
}

// shakeHands sends the state only to a server that has understood the greeting. Any other would run its commands.
func shakeHands(server io.ReadWriter, state []byte) error {
	if state == nil {
		return request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.New))
	}
	if err := request(server, resp.AppendCommand(nil, keep.Command, keep.Version, keep.Resume)); err != nil {
		return err
	}
	return request(server, state)
}

// request sends something that is answered with OK, and reads nothing beyond that.
func request(server io.ReadWriter, b []byte) error {
	_, _ = server.Write(b) // A server that has hung up may have said why.
	answer := make([]byte, len(keep.OK))
	if _, err := io.ReadFull(server, answer); err != nil || string(answer) == keep.OK {
		return err
	}
	rest, _ := bufio.NewReaderSize(server, refusalBytesMax).ReadSlice('\n') // A part of the text will do.
	text, isError := strings.CutPrefix(strings.TrimSpace(string(answer)+string(rest)), "-")
	switch {
	case !isError:
		return fmt.Errorf("the server answers %.32q, so it may need TLS", text)
	case knowsNoSessions(text):
		return errNoSessions
	}
	return errOfServer(text)
}

// isFinal reports whether another try could not improve on a result.
func isFinal(err error) bool {
	refusal, refused := errors.AsType[resp.Error](err)
	return err == nil || refused && refusal != keep.ErrNotPrimary
}
