package configs

import (
	"reflect"
	"strings"
	"testing"

	"valkey/internal/vfs"
)

// restart rewrites the file twice, checks that the second rewrite changes nothing, and loads the file again.
func restart(t *testing.T, c *Config, src Source) *Config {
	t.Helper()
	var texts [2]string
	for i := range texts {
		err := c.Rewrite(src.FS, c.File)
		if err == nil {
			c, err = Load(src)
		}
		if err != nil {
			t.Fatal(err)
		}
		data, _ := vfs.ReadFile(src.FS, c.File, fileBytesMax) // The file is known to be readable.
		texts[i] = string(data)
	}
	if texts[0] != texts[1] {
		t.Errorf("the file changes again:\n%s\n%s", texts[0], texts[1])
	}
	return c
}

func TestARewriteOverridesWhatIsInherited(t *testing.T) {
	const base = "hz 20\nreplicaof h 1\nrequirepass old\nbind ::1\nsave 7 8\nclient-output-buffer-limit normal 1 1 1\n"
	changes := []Setting{
		{"hz", "10"}, {"requirepass", ""}, {"bind", "* -::*"}, {"protected-mode", "yes"},
		{"client-output-buffer-limit", "normal 0 0 0"},
	}
	for _, main := range []string{"include base\n", "hz 30\nsave 1 2\ninclude base\n", "\ufeffinclude base\nhz 30\n"} {
		src := Source{FS: vfs.NewMem(), Dir: "/srv", Args: []string{"main"}, Unprotected: true}
		put(t, src.FS, "/srv/base", base)
		put(t, src.FS, "/srv/main", main)
		c, err := Load(src)
		if err != nil || c.ProtectedMode {
			t.Fatalf("%q: %v, or protected by default", main, err)
		}
		if err := c.Set(changes, Situation{}); err != nil {
			t.Fatal(err)
		}
		c.Replicaof = HostPort{}
		for i, got := range restart(t, c, src).Get("*") {
			if want := c.Get("*")[i]; got != want {
				t.Errorf("%q: %v comes back as %q", main, want, got.Value)
			}
		}
	}
}

func TestDefinitionsThatARewriteCopiedAreNoDuplicates(t *testing.T) {
	src := Source{FS: vfs.NewMem(), Dir: "/srv", Args: []string{"main", "--user", "b", "off"}, Sentinel: true}
	put(t, src.FS, "/srv/base", "user a off\nsentinel monitor shop 10.0.0.1 1 2\nsentinel rename-command shop a b\n")
	put(t, src.FS, "/srv/main", "include base\n")
	c, err := Load(src)
	if err != nil {
		t.Fatal(err)
	}
	c.UserLines = func() []string { return []string{"user a on", "user b on"} }
	c.Sentinel.Primaries[0].Address.Host = "10.0.0.2"
	back := restart(t, c, src)
	if !reflect.DeepEqual(back.Sentinel, c.Sentinel) {
		t.Errorf("got %+v, want %+v", back.Sentinel, c.Sentinel)
	}
	var users []string
	for _, u := range back.User {
		users = append(users, strings.Join(u.Words, " "))
	}
	if got := strings.Join(users, ", "); got != "a on, b off" || len(back.Warnings) != 4 {
		t.Errorf("users %q, warnings %q", got, back.Warnings)
	}
}

func TestARewriteKeepsTheLinesOfRedis(t *testing.T) {
	const text = "loadmodule /lib/rejson.so\nlookahead 16\n"
	if got := New().rewritten(text, false); !strings.HasPrefix(got, text) {
		t.Errorf("rewritten as %q", got)
	}
}

func TestEditsOfAnIncludedFileSurviveARewrite(t *testing.T) {
	src := Source{FS: vfs.NewMem(), Dir: "/srv", Args: []string{"main"}}
	put(t, src.FS, "/srv/base", "requirepass first\nhz 20\n")
	put(t, src.FS, "/srv/main", "include base\n")
	c, err := Load(src)
	if err != nil {
		t.Fatal(err)
	}
	c.Hz = 30
	restart(t, c, src)
	put(t, src.FS, "/srv/base", "requirepass second\nhz 40\n")
	if c, err = Load(src); err != nil {
		t.Fatal(err)
	}
	if c.Requirepass != "second" || c.Hz != 30 || len(c.Warnings) != 1 ||
		!strings.HasPrefix(c.Warnings[0], "line 2 of /srv/base: hz has no effect here: line 5 of /srv/main") {
		t.Errorf("requirepass %q, hz %d, warnings %q", c.Requirepass, c.Hz, c.Warnings)
	}
}

func TestOverruledEditsAreWarnedOf(t *testing.T) {
	const mark = rewriteMark + "\n"
	const watch = "sentinel monitor a 10.0.0.1 1 2\nsentinel monitor b 10.0.0.2 1 2\n"
	for text, overruled := range map[string]string{
		"requirepass secret1\n" + mark + "requirepass secret2\n":                           "requirepass",
		"sentinel auth-pass a secret1\n" + mark + "sentinel auth-pass a secret2\n":         "sentinel auth-pass a",
		"sentinel announce-port 1\n" + mark + "sentinel announce-port 2\n":                 "sentinel announce-port",
		"sentinel auth-pass a secret1\n" + mark + "sentinel auth-pass b secret2\n":         "",
		"sentinel current-epoch 1\n" + mark + "sentinel current-epoch 2\n":                 "",
		"hz 20\nhz 30\nmaxmemory 1mb\nsave 1 1\n" + mark + "maxmemory 1048576\nsave 2 2\n": "",
	} {
		src := Source{FS: vfs.NewMem(), Dir: "/srv", Args: []string{"main", "--hz", "40"}, Sentinel: true}
		put(t, src.FS, "/srv/main", watch+text)
		c, err := Load(src)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(c.Warnings, "\n")
		warned := strings.Contains(got, ": "+overruled+" has no effect")
		if overruled == "" && got != "" || overruled != "" && !warned || strings.Contains(got, "secret") {
			t.Errorf("%q: warnings %q", text, got)
		}
	}
}
