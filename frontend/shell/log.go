package shell

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
	"unicode"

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
	l.Logger = zerolog.New(&logWriter{out: &l.sink, format: &l.format}).With().Timestamp().Logger()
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

// Line writes a line for code that has no logger. level is one of session.LogDebug to session.LogWarning.
func (l *Log) Line(level int, message string, fields ...session.LogField) {
	event := l.WithLevel(zerologLevel(level))
	for _, f := range fields {
		event = event.Str(f.Name, f.Value)
	}
	event.Msg(message)
}

func zerologLevel(level int) zerolog.Level {
	switch level {
	case session.LogDebug:
		return zerolog.DebugLevel
	case session.LogVerbose:
		return zerolog.TraceLevel
	case session.LogNotice:
		return zerolog.InfoLevel
	}
	return zerolog.WarnLevel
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

// logWriter turns zerolog's events into lines. Log lines are rare: clarity goes before speed here.
type logWriter struct {
	out    *logSink
	format *logFormat
}

// levels maps zerolog's levels to Valkey's four, with the character that a legacy line shows and the syslog severity.
var levels = []struct {
	zero   string
	name   string
	mark   byte
	level  configs.Loglevel
	system severity
}{
	{"debug", "debug", '.', configs.LogDebug, severityDebug},
	{"trace", "verbose", '-', configs.LogVerbose, severityInfo},
	{"info", "notice", '*', configs.LogNotice, severityNotice},
	{"warn", "warning", '#', configs.LogWarning, severityWarning},
	{"error", "warning", '#', configs.LogWarning, severityWarning},
}

// Write formats one event.
func (w *logWriter) Write(event []byte) (int, error) {
	var fields map[string]any
	d := json.NewDecoder(bytes.NewReader(event))
	d.UseNumber() // so that large integers keep all their digits
	if err := d.Decode(&fields); err != nil {
		return 0, fmt.Errorf("decode a log event: %w", err)
	}
	at := 2
	for i, l := range levels {
		if l.zero == fields[zerolog.LevelFieldName] {
			at = i
		}
	}
	if int32(levels[at].level) < w.format.level.Load() {
		return len(event), nil
	}
	message, _ := fields[zerolog.MessageFieldName].(string)
	w.out.toSystem(levels[at].system, message+extra(fields, asIs))
	line := w.line(at, message, fields)
	if _, err := io.WriteString(w.out, line); err != nil {
		return 0, fmt.Errorf("write the log: %w", err)
	}
	return len(event), nil
}

func (w *logWriter) line(level int, message string, fields map[string]any) string {
	stamp := w.timestamp(time.Now())
	pid := strconv.Itoa(os.Getpid())
	role := byte(w.format.role.Load())
	roleName := map[byte]string{'M': "primary", 'S': "replica", 'X': "sentinel"}[role]
	switch configs.LogFormat(w.format.shape.Load()) {
	case configs.LogFormatLogfmt:
		return fmt.Sprintf("pid=%s role=%s timestamp=%q level=%s message=%q%s\n", pid, roleName, stamp, levels[level].name,
			message, extra(fields, logfmtValue))
	case configs.LogFormatJSON:
		return fmt.Sprintf(`{"pid":%s,"role":"%s","timestamp":"%s","level":"%s","message":%s}`+"\n", pid, roleName, stamp,
			levels[level].name, jsonText(message+extra(fields, asIs)))
	default:
		return pid + ":" + string(role) + " " + stamp + " " + string(levels[level].mark) + " " +
			oneLine(message+extra(fields, asIs)) + "\n"
	}
}

// oneLine escapes the characters that would end or corrupt a log line. Messages may contain text from clients and other
// servers.
func oneLine(text string) string {
	if strings.IndexFunc(text, disturbs) < 0 {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if disturbs(r) {
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// disturbs reports whether r must be escaped in a log line. A tab is harmless.
func disturbs(r rune) bool { return !unicode.IsPrint(r) && r != '\t' }

// jsonText quotes a text for JSON.
func jsonText(text string) string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(text); err != nil {
		return `""` // no string fails to encode
	}
	return strings.TrimSuffix(b.String(), "\n")
}

func (w *logWriter) timestamp(now time.Time) string {
	switch configs.LogTimestampFormat(w.format.timestamp.Load()) {
	case configs.LogTimestampISO8601:
		return now.Format("2006-01-02T15:04:05.000-07:00")
	case configs.LogTimestampMilliseconds:
		return strconv.FormatInt(now.UnixMilli(), 10)
	}
	return now.Format("02 Jan 2006 15:04:05.000")
}

// extra formats the fields that the caller has added to an event, sorted by name, to follow the message.
func extra(fields map[string]any, quote func(value string) string) string {
	var parts []string
	for k, v := range fields {
		switch k {
		case zerolog.LevelFieldName, zerolog.MessageFieldName, zerolog.TimestampFieldName, "component":
			continue
		}
		parts = append(parts, " "+k+"="+quote(fmt.Sprint(v)))
	}
	sort.Strings(parts)
	return strings.Join(parts, "")
}

func asIs(value string) string { return value }

// logfmtValue quotes a value that a parser of logfmt would otherwise split, or take for further fields.
func logfmtValue(value string) string {
	if strings.ContainsAny(value, " \t=\"") || strings.ContainsFunc(value, disturbs) {
		return strconv.Quote(value)
	}
	return value
}
