package shell

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"valkey/configs"
	"valkey/frontend/session"
)

// TestLogLinesStayWhole logs text that an attacker could choose, and checks that it cannot start a new line in any
// format.
func TestLogLinesStayWhole(t *testing.T) {
	const said = "hello\r\n1:M 01 Jan 2026 00:00:00.000 # forged\x1b[2J\x00 é \xff"
	c := configs.Defaults()
	c.Logfile = filepath.Join(t.TempDir(), "log")
	l, err := OpenLog(&c, 'M')
	if err != nil {
		t.Fatal(err)
	}
	formats := []configs.LogFormat{configs.LogFormatLegacy, configs.LogFormatLogfmt, configs.LogFormatJSON}
	for _, format := range formats {
		c.LogFormat = format
		l.SetFormat(&c)
		l.Warn().Str("field", said).Msg(said)
		l.Line(session.LogWarning, said, session.LogText("field", said))
	}
	text, err := os.ReadFile(c.Logfile)
	if err != nil {
		t.Fatal(err)
	}
	if n := strings.Count(string(text), "\n"); n != 2*len(formats) || strings.ContainsAny(string(text), "\r\x1b\x00") ||
		!utf8.Valid(text) {
		t.Errorf("%d lines: %q", n, text)
	}
	if !strings.Contains(string(text), `hello\r\n1:M`) || !strings.Contains(string(text), "é") {
		t.Errorf("what was said is not to be read: %q", text)
	}
}

func TestFieldsFollowTheMessage(t *testing.T) {
	for format, want := range map[configs.LogFormat]string{
		configs.LogFormatLegacy: ` # Closing bytes=7 client=id=3 level=debug error=EOF`,
		configs.LogFormatLogfmt: ` level=warning message="Closing" bytes=7 client="id=3 level=debug" error=EOF`,
		configs.LogFormatJSON:   `"level":"warning","message":"Closing bytes=7 client=id=3 level=debug error=EOF"}`,
	} {
		c := configs.Defaults()
		c.Logfile = filepath.Join(t.TempDir(), "log")
		c.LogFormat = format
		l, err := OpenLog(&c, 'M')
		if err != nil {
			t.Fatal(err)
		}
		l.Line(session.LogWarning, "Closing",
			session.LogText("client", "id=3 level=debug"), session.LogInt("bytes", 7), session.LogErr(io.EOF))
		l.Warn().Str("client", "id=3 level=debug").Int("bytes", 7).Err(io.EOF).Msg("Closing")
		l.Line(session.LogVerbose, "Below the level")
		l.Trace().Msg("Below the level")
		text, err := os.ReadFile(c.Logfile)
		if err != nil || strings.Count(string(text), want+"\n") != 2 || strings.Count(string(text), "\n") != 2 {
			t.Errorf("got %q (%v), want two lines with the end %q", text, err, want)
		}
	}
}
