package tasks

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestPlainCommandsStayPlain(t *testing.T) {
	for line, want := range map[string]bool{
		"backup f": true, "backup": true, "rolling --exec x": true, "rotate-password": true, "get k": false,
		"restore f": true, "restore f --save-to g": true, "restore --yes f --dry-run": true,
		"restore --database 3 f": true, "restore --keys 7 f": true, "restore k 0 --keys": false,
		"restore k 0 v": false, "restore k 0 --v REPLACE": false, "restore --k 0 v": false, "RESTORE f": false,
		"config set a b": true, "config set a b --dry-run": true, "config set a b --dry-run --yes": true,
		"CONFIG SET a b": false, "config set a b c d": false, "config set a b c --d": false, "config get a": false,
		"config set a": false, "configure a b": true, "CONFIGURE a b": true, "Configure": true,
	} {
		if got := IsTask(strings.Fields(line)); got != want {
			t.Errorf("%q is a task: %t", line, got)
		}
	}
}

func TestWordsThatOnlyLookLikeATaskGetACaution(t *testing.T) {
	for _, tt := range []struct {
		line  string
		fleet bool
		want  string
	}{
		{"backup f", false, "needs --sentinel"},
		{"restore f --yes", false, "needs --sentinel"},
		{"config set a b c d", true, "primary alone"},
		{"config set a b c d", false, ""},
		{"config set a b", false, ""},
		{"CONFIG SET a b c d", true, ""},
		{"restore k 0 v", false, ""},
		{"restore k 0 v", true, ""},
	} {
		got := Caution(strings.Fields(tt.line), tt.fleet)
		if !strings.Contains(got, tt.want) || (got == "") != (tt.want == "") {
			t.Errorf("%+v: %q", tt, got)
		}
	}
}

func TestBadWordsAreRefusedWithoutShowingThem(t *testing.T) {
	for line, want := range map[string]string{
		"rotate-password hunter2":            "usage: rotate-password",
		"rotate-password --password=hunter2": "unexpected --password;",
		"backup f --finish":                  "unexpected --finish",
		"backup f --dry-run=no":              "unexpected --dry-run",
		"backup f --timeout 0":               "seconds above 0",
		"backup f --keep 0":                  "above 0",
		"rolling --exec":                     "--exec needs",
	} {
		_, err := withSentinel.Parse(new(settings), strings.Fields(line), io.Discard)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", line, err)
		}
	}
}

func TestHostIsNeverShellText(t *testing.T) {
	const host = `a b;$(echo x)'"*`
	for command, want := range map[string]string{
		`printf '<%s>' {host}`:               "<" + host + ">",
		`printf '<%s>' root@{host}:22`:       "<root@" + host + ":22>",
		`printf '<%s>' "it's {host}"`:        "<it's " + host + ">",
		`printf '<%s>' '"{host}"' \" {host}`: `<"` + host + `"><"><` + host + ">",
	} {
		out, err := exec.Command("/bin/sh", "-c", withHostAsArgument(command), "sh", host).Output()
		if err != nil || string(out) != want {
			t.Errorf("%s prints %s (%v)", command, out, err)
		}
	}
	for _, bad := range []string{host, "-oProxyCommand", ""} {
		if _, err := new(machines).at(t.Context(), bad); err == nil {
			t.Errorf("%q is taken for a host", bad)
		}
	}
}

func TestPasswordFiles(t *testing.T) {
	file := filepath.Join(t.TempDir(), "password")
	for text, want := range map[string]string{
		"pw": "pw", "pw\n": "pw", "\xef\xbb\xbfp w\r\n\r\n": "p w", "\xff\xfep\x00w\x00\r\x00\n\x00": "pw",
		"": "", "\n": "", "a\nb\n": "", "pw \n": "", strings.Repeat("x", 5000): "",
	} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		got, _, err := newPasswords(newRunner(Shell{}, settings{passwordFile: file}))
		if (err != nil) != (want == "") || err == nil && got != want {
			t.Errorf("%.20q gives %.20q, %v", text, got, err)
		}
	}
}
