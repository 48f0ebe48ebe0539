package reload

import (
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// succeeded is the answer to a request that was carried out. Any other answer is the cause of a failure.
const succeeded = "OK"

// Ask tells the front port that listens on the Unix socket to reload with the settings s, and waits for the outcome.
func Ask(socket string, s Settings) error {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: socket, Net: "unix"})
	if err != nil {
		return fmt.Errorf("no front port takes reloads: %w; one of release 0.5.0 or earlier needs a restart", err)
	}
	defer conn.Close() //nolint:errcheck // The answer has been read, or its error is returned.
	if _, err := io.WriteString(conn, s.encode()); err != nil {
		return err
	}
	if err := conn.CloseWrite(); err != nil {
		return err
	}
	switch answer, _ := io.ReadAll(conn); string(answer) {
	case succeeded:
		return nil
	case "":
		return errors.New("the front port has not answered")
	default:
		return errors.New(string(answer))
	}
}

// request is a reload request from Ask that awaits its answer.
type request struct {
	conn     net.Conn
	settings Settings
}

func (r request) answer(failure error) {
	text := succeeded
	if failure != nil {
		text = failure.Error()
	}
	_, _ = io.WriteString(r.conn, text) // The caller may have stopped waiting.
	_ = r.conn.Close()
}

// takeRequests accepts reload requests on the Unix socket at path, until the returned function is called. If path is
// empty, no request ever arrives.
func takeRequests(path string) (<-chan request, func(), error) {
	if path == "" {
		return nil, func() {}, nil
	}
	l, err := createSocket(path, 0o600) // Only this user may set the front port's arguments and environment.
	if err != nil {
		return nil, nil, fmt.Errorf("--reload-socket: %w", err)
	}
	requests, closed := make(chan request), make(chan struct{})
	go func() { // The goroutine ends when the listener is closed.
		for {
			conn, err := l.Accept()
			if errors.Is(err, net.ErrClosed) {
				return
			} else if err != nil {
				<-time.After(acceptPause)
				continue
			}
			r, err := readRequest(conn)
			if err != nil {
				r.answer(err)
				continue
			}
			select {
			case requests <- r:
			case <-closed:
				r.answer(errStopping)
			}
		}
	}()
	return requests, func() {
		close(closed)
		_ = l.Close() // This also removes the file.
	}, nil
}

func readRequest(conn net.Conn) (request, error) {
	_ = conn.SetReadDeadline(time.Now().Add(requestMax)) // This fails only if the connection is closed.
	text, err := io.ReadAll(io.LimitReader(conn, requestBytesMax+1))
	settings, ok := decodeSettings(string(text))
	if err != nil || !ok || len(text) > requestBytesMax {
		return request{conn: conn}, errors.New("the request is unreadable")
	}
	return request{conn: conn, settings: settings}, nil
}
