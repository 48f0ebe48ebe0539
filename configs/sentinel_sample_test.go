package configs

import (
	"os"
	"strings"
	"testing"
)

const sentinelSampleHead = `# The configuration of valkey-sentinel: every sentinel directive, and the directives
# of valkey-server that a sentinel usually needs. It accepts all of those; see valkey.conf.
#
# A sentinel stores its state in this file, so the file must be writable, and its directory should be too.
# Comments are kept. The order of the lines does not matter. Times are in milliseconds.
`

// sentinelServerLines are the ordinary server directives in the sample sentinel.conf.
var sentinelServerLines = []Setting{{"port", "26379"}, {"protected-mode", "no"}, {"daemonize", "no"},
	{"pidfile", "/var/run/valkey-sentinel.pid"}, {"loglevel", "notice"}, {"logfile", `""`}, {"dir", "/tmp"},
	{"acllog-max-len", "128"}}

// sentinelSample generates the text of sentinel.conf from the table of directives.
func sentinelSample() string {
	var b strings.Builder
	heading := func(title string) { b.WriteString("\n" + strings.Repeat("#", 40) + "\n# " + title + "\n") }
	b.WriteString(sentinelSampleHead)
	heading("Process")
	for _, s := range sentinelServerLines {
		d, _ := Lookup(s.Name)
		b.WriteString("\n" + comment(d.Doc) + s.Name + " " + s.Value + "\n")
	}
	heading("HTTP. Valkey's own Sentinel refuses these directives.")
	for _, s := range []Setting{{"http-port", "28379"}, {"http-bind", "127.0.0.1 -::1"}, {"http-token", "a-long-secret"},
		{"http-tls", "no"}} {
		d, _ := Lookup(s.Name)
		b.WriteString("\n" + comment(d.Doc) + "# " + s.Name + " " + s.Value + "\n")
	}
	heading("Monitoring")
	for _, d := range SentinelDirectives() {
		if !d.State && !d.Own {
			b.WriteString("\n" + comment(d.Doc) + sentinelMute(d) + d.key() + " " + d.Form + "\n")
		}
	}
	heading("The sentinels' group. Valkey's own Sentinel refuses these directives.")
	for _, d := range SentinelDirectives() {
		if d.Own {
			b.WriteString("\n" + comment(d.Doc) + "# " + d.key() + " " + d.Form + "\n")
		}
	}
	heading("State, written by the sentinel")
	for _, d := range SentinelDirectives() {
		if d.State {
			b.WriteString("\n" + comment(d.Doc) + "# " + d.key() + " " + d.Form + "\n")
		}
	}
	return b.String()
}

// sentinelMute returns "# " for a directive without a default, which the sample shows only as a comment.
func sentinelMute(d *SentinelDirective) string {
	s := NewSentinel()
	p := NewMonitoredPrimary("mymaster", HostPort{}, 1)
	for _, l := range d.kind.lines(d.field(s, &p)) {
		if l.text != "0" || d.phase != phaseGlobal {
			return ""
		}
	}
	return "# "
}

// TestSentinelSample checks that the sample sentinel.conf matches the table of directives: the file is what the table
// generates, loading it changes no default, and each of its lines is valid.
func TestSentinelSample(t *testing.T) {
	want := sentinelSample()
	if *update {
		if err := os.WriteFile("sentinel.conf", []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile("sentinel.conf")
	if err != nil || string(got) != want {
		t.Errorf("sentinel.conf is not what the table says; run: go test ./configs -run TestSentinelSample -update (%v)", err)
	}
	c, err := loadSentinelText(t, strings.Replace(want, "dir /tmp", "dir /srv", 1))
	if err != nil {
		t.Fatal(err)
	}
	def := NewSentinel()
	def.Primaries = []MonitoredPrimary{NewMonitoredPrimary("mymaster", HostPort{"127.0.0.1", 6379}, 2)}
	a, b := &Config{Sentinel: c.Sentinel}, &Config{Sentinel: def}
	if got, want := a.rewritten("", true), b.rewritten("", true); got != want {
		t.Errorf("loading the sample gives %q, the defaults are %q", got, want)
	}
	for _, d := range SentinelDirectives() {
		value := strings.NewReplacer("<40 hex digits>", strings.Repeat("a", 40), "<its myid>", strings.Repeat("b", 40),
			"/var/valkey/notify.sh",
			"notify", "/var/valkey/reconfig.sh", "notify").Replace(d.Form)
		line := "sentinel monitor mymaster 127.0.0.1 6379 2\n"
		if d.Name == "monitor" {
			line = ""
		}
		if _, err := loadSentinelText(t, line+d.key()+" "+value); err != nil {
			t.Errorf("the example of %s: %v", d.Name, err)
		}
		if strings.Count(want, d.key()+" "+d.Form+"\n") != 1 {
			t.Errorf("%s is not in the sample once", d.Name)
		}
	}
}
