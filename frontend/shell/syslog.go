package shell

import (
	"errors"
	"fmt"
	"net"
	"os"
	"syscall"
	"time"

	"valkey/configs"
)

const (
	syslogSocket = "/dev/log"
	// syslogWait bounds how long a daemon that does not read can block the process. Messages are then dropped for
	// syslogPause.
	syslogWait  = 100 * time.Millisecond
	syslogPause = 5 * time.Second
	// syslogBytesMax is the longest message; the rest is cut off, as a datagram that is too long is lost whole.
	syslogBytesMax = 32 << 10
)

// severity is a level of syslog (RFC 5424).
type severity int

const (
	severityWarning severity = 4 + iota
	severityNotice
	severityInfo
	severityDebug
)

// syslog sends messages to the local daemon, as syslog(3) does. Package log/syslog would wait for ever for a daemon
// that hangs, and gives up on one that starts later.
type syslog struct {
	socket string
	ident  string
	// facility is the facility code of RFC 5424.
	facility int

	// conn is nil while there is no connection.
	conn        net.Conn
	pausedUntil time.Time
}

// newSyslog returns nil unless the configuration asks for the system log.
func newSyslog(c *configs.Server) *syslog {
	if !c.SyslogEnabled {
		return nil
	}
	const user, local0 = 1, 16
	s := &syslog{socket: syslogSocket, ident: oneLine(c.SyslogIdent), facility: user}
	if c.SyslogFacility != configs.SyslogUser {
		s.facility = local0 + int(c.SyslogFacility-configs.SyslogLocal0)
	}
	return s
}

// CheckSyslog fails if the configuration asks for the system log, and no daemon listens now.
func CheckSyslog(c *configs.Server) error {
	s := newSyslog(c)
	if s == nil {
		return nil
	}
	if err := s.connect(); err != nil {
		return fmt.Errorf("syslog-enabled is set, but nothing reaches the system log until a daemon listens on %s: %s",
			s.socket, configs.Strerror(err))
	}
	return s.conn.Close()
}

func (s *syslog) connect() (err error) {
	s.conn, err = net.DialTimeout("unixgram", s.socket, syslogWait)
	if errors.Is(err, syscall.EPROTOTYPE) {
		s.conn, err = net.DialTimeout("unix", s.socket, syslogWait)
	}
	return err
}

// send sends one line, or drops it if no daemon takes it.
func (s *syslog) send(level severity, text string) {
	now := time.Now()
	if now.Before(s.pausedUntil) {
		return
	}
	message := fmt.Appendf(nil, "<%d>%s %s[%d]: %s", s.facility<<3|int(level), now.Format(time.Stamp), s.ident,
		os.Getpid(), text)
	message = append(message[:min(len(message), syslogBytesMax)], '\n')
	for range 2 { // Retry once, since a restarted daemon needs a new connection.
		if s.conn == nil && s.connect() != nil {
			return
		}
		_ = s.conn.SetWriteDeadline(time.Now().Add(syslogWait)) // If this fails, so does Write.
		_, err := s.conn.Write(message)
		if err == nil {
			return
		}
		s.conn.Close()
		s.conn = nil
		if errors.Is(err, os.ErrDeadlineExceeded) {
			s.pausedUntil = now.Add(syslogPause)
			return
		}
	}
}
