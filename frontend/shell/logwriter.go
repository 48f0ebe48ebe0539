package shell

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/rs/zerolog"

	"valkey/configs"
	"valkey/frontend/session"
)

// logWriter turns messages and their fields into lines.
type logWriter struct {
	out    *logSink
	format *logFormat
	pid    string
}

// logLevel is one of Valkey's four levels, with the character that a legacy line shows and the syslog severity.
type logLevel struct {
	name   string
	mark   string
	level  configs.Loglevel
	system severity
}

// levels is indexed by session.LogDebug to session.LogWarning.
var levels = [...]logLevel{
	session.LogDebug:   {"debug", ".", configs.LogDebug, severityDebug},
	session.LogVerbose: {"verbose", "-", configs.LogVerbose, severityInfo},
	session.LogNotice:  {"notice", "*", configs.LogNotice, severityNotice},
	session.LogWarning: {"warning", "#", configs.LogWarning, severityWarning},
}

// levelOf takes an unknown level for a warning.
func levelOf(level int) logLevel {
	if level < 0 || level >= len(levels) {
		return levels[session.LogWarning]
	}
	return levels[level]
}

func levelOfEvent(name string) logLevel {
	switch name {
	case zerolog.LevelDebugValue:
		return levels[session.LogDebug]
	case zerolog.LevelTraceValue:
		return levels[session.LogVerbose]
	case zerolog.LevelWarnValue, zerolog.LevelErrorValue:
		return levels[session.LogWarning]
	}
	return levels[session.LogNotice]
}

// Write formats one of zerolog's events.
func (w *logWriter) Write(event []byte) (int, error) {
	var values map[string]any
	d := json.NewDecoder(bytes.NewReader(event))
	d.UseNumber() // so that large integers keep all their digits
	if err := d.Decode(&values); err != nil {
		return 0, fmt.Errorf("decode a log event: %w", err)
	}
	var fields []session.LogField
	for name, value := range values {
		switch name {
		case zerolog.LevelFieldName, zerolog.MessageFieldName, zerolog.TimestampFieldName, "component":
		default:
			fields = append(fields, session.LogText(name, fmt.Sprint(value)))
		}
	}
	level, _ := values[zerolog.LevelFieldName].(string)
	message, _ := values[zerolog.MessageFieldName].(string)
	if err := w.write(levelOfEvent(level), message, fields); err != nil {
		return 0, err
	}
	return len(event), nil
}

func (w *logWriter) write(level logLevel, message string, fields []session.LogField) error {
	if int32(level.level) < w.format.level.Load() {
		return nil
	}
	message = validText(message)
	whole := message + extra(fields, asIs)
	w.out.toSystem(level.system, whole)
	stamp, role := w.timestamp(time.Now()), byte(w.format.role.Load())
	var line string
	switch configs.LogFormat(w.format.shape.Load()) {
	case configs.LogFormatLogfmt:
		line = fmt.Sprintf("pid=%s role=%s timestamp=%q level=%s message=%q%s\n", w.pid, roleNames[role], stamp,
			level.name, message, extra(fields, logfmtValue))
	case configs.LogFormatJSON:
		line = fmt.Sprintf(`{"pid":%s,"role":"%s","timestamp":"%s","level":"%s","message":%s}`+"\n", w.pid,
			roleNames[role], stamp, level.name, jsonText(whole))
	default:
		line = w.pid + ":" + string(role) + " " + stamp + " " + level.mark + " " + oneLine(whole) + "\n"
	}
	if _, err := io.WriteString(w.out, line); err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	return nil
}

var roleNames = map[byte]string{'M': "primary", 'S': "replica", 'X': "sentinel"}

// validText replaces each byte that is not UTF-8 with U+FFFD.
func validText(text string) string {
	if utf8.ValidString(text) {
		return text
	}
	return string([]rune(text))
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
func disturbs(r rune) bool { return (r < ' ' || r > '~') && !unicode.IsPrint(r) && r != '\t' }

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

// extra formats the fields, sorted by name, to follow the message.
func extra(fields []session.LogField, quote func(value string) string) string {
	parts := make([]string, len(fields))
	for i, f := range fields {
		parts[i] = " " + f.Name + "=" + quote(validText(f.Value))
	}
	slices.Sort(parts)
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
