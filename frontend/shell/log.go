package shell

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/session"
)

// Log is a server's log. Callers log structured events, which Log writes in the line format that log-format selects, so
// that existing tools can parse them.
type Log struct {
	zerolog.Logger
	format logFormat
	sink   logSink
	writer logWriter
}

// OpenLog makes the log that a configuration asks for. role is the letter that legacy lines show: M, S or X.
func OpenLog(c *configs.Server, role byte) (*Log, error) {
	l := &Log{}
	l.SetFormat(c)
	l.SetRole(role)
	l.sink.mu.system = newSyslog(c)
	if err := l.sink.reopen(c.Logfile); err != nil {
		return nil, err
	}
	l.writer = logWriter{out: &l.sink, format: &l.format, pid: strconv.Itoa(os.Getpid())}
	l.Logger = zerolog.New(&l.writer).With().Timestamp().Logger()
	return l, nil
}

// LogFatal writes the error that ends the process to the log file and the system log, if they are configured. The error
// also goes to standard error, but that is often lost.
func LogFatal(c *configs.Config, err error) {
	if c.Logfile == "" && !c.SyslogEnabled {
		return
	}
	settings, role := c.Server, byte('M')
	if c.Logfile != "" && !filepath.IsAbs(c.Logfile) {
		settings.Logfile = filepath.Join(c.Dir, c.Logfile)
	}
	if c.Sentinel != nil {
		role = 'X'
	}
	if l, openErr := OpenLog(&settings, role); openErr == nil { // Failing to open the log may be the fatal error itself.
		l.Error().Msg("Exiting: " + err.Error())
	}
}

// SetFormat applies a change of loglevel, log-format or log-timestamp-format.
func (l *Log) SetFormat(c *configs.Server) { l.format.set(c) }

// SetRole changes the letter that legacy lines show.
func (l *Log) SetRole(role byte) { l.format.role.Store(int32(role)) }

// Reopen directs the log to another file; an empty name is standard output. On an error the old one stays.
func (l *Log) Reopen(name string) error { return l.sink.reopen(name) }

// Line writes a line for code that has no logger. level is one of session.LogDebug to session.LogWarning. Commands such
// as FLUSHALL call it, so it avoids the detour through a zerolog event.
func (l *Log) Line(level int, message string, fields ...session.LogField) {
	if err := l.writer.write(levelOf(level), message, fields); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}

// logFormat holds the log's settings. They are atomic, since CONFIG SET changes them while lines are written.
type logFormat struct {
	level     atomic.Int32 // configs.Loglevel
	shape     atomic.Int32 // configs.LogFormat
	timestamp atomic.Int32 // configs.LogTimestampFormat
	role      atomic.Int32 // 'M', 'S' or 'X'
}

func (f *logFormat) set(c *configs.Server) {
	f.level.Store(int32(c.Loglevel))
	f.shape.Store(int32(c.LogFormat))
	f.timestamp.Store(int32(c.LogTimestampFormat))
}
