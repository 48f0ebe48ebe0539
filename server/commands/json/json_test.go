package json_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"

	"valkey/server/commands/families"
	"valkey/server/commands/json"
	"valkey/server/engine"
	"valkey/server/engine/enginetest"
	"valkey/store"
)

func newServer(t *testing.T) *enginetest.Server {
	t.Helper()
	return enginetest.NewModules(t, []*engine.Module{&json.Module}, families.All()...)
}

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := newServer(t)
		if filepath.Base(path) == "redis" {
			s.Config.Loadmodule[0].Path = "rejson.so"
		}
		datadriven.RunTest(t, path, func(_ *testing.T, d *datadriven.TestData) string { return s.Step(d.Cmd, d.Input) })
	})
}

// effects collects the commands that a server records.
type effects [][][]byte

func (e *effects) Append(_ int, wire []byte) { *e = append(*e, enginetest.Words(bytes.Clone(wire))) }

// A replica ends up with the primary's documents and TTLs, whether the module runs as valkey-json or as RedisJSON.
func TestEffectsMeanTheSameUnderBothNames(t *testing.T) {
	commands := []string{
		`JSON.SET k $ {"a":[1,2,3,4,5],"b":{"a":[1,2,3],"s":"x","t":true,"n":7},"big":9007199254740993}`,
		"PEXPIRE k 5000", "JSON.ARRTRIM k $.a -4 -1", "JSON.ARRTRIM k $..a -2 -1", "JSON.NUMMULTBY k $.big 3",
		"JSON.CLEAR k $.b.*", "JSON.ARRTRIM k $.a -1 0", `JSON.SET k $ {"a":1}`, `JSON.MSET k $ {"b":1} k $.c 2`,
		"JSON.DEL k $.*",
	}
	for _, name := range []string{"json", "rejson.so"} {
		primary, replica := newServer(t), newServer(t)
		primary.Config.Loadmodule[0].Path, replica.Config.Loadmodule[0].Path = "rejson.so", name
		link := replica.Client("primary")
		link.Replays = true
		stream := &effects{}
		primary.Engine.Effects.SetAOF(stream)
		for _, command := range commands {
			primary.Do(strings.Fields(command)...)
			for _, argv := range *stream {
				replica.Exec(link, argv)
			}
			*stream = nil
			for _, check := range []string{"JSON.GET", "PTTL"} {
				if want, got := primary.Do(check, "k"), replica.Do(check, "k"); got != want {
					t.Fatalf("%s after %s: the replica (%s) has %s, the primary %s", check, command, name, got, want)
				}
			}
		}
	}
}

func TestAPrimaryIsReadAsItsKindMeansIt(t *testing.T) {
	for fromRedis, want := range map[bool]string{true: `"[2,3]"`, false: `"[]"`} {
		s := newServer(t)
		s.Config.Loadmodule[0].Path, s.Engine.FromRedis = "rejson.so", fromRedis
		s.Client("primary").Replays = true
		s.Step("run", "primary: JSON.SET k $ [1,2,3]\nprimary: JSON.ARRTRIM k $ -2 -1")
		if got := s.Do("JSON.GET", "k"); got != want {
			t.Errorf("from Redis %t: %s, want %s", fromRedis, got, want)
		}
	}
}

func number(t *testing.T, s *enginetest.Server, args ...string) (n int) {
	t.Helper()
	reply := s.Do(args...)
	if _, err := fmt.Sscanf(reply, "(integer) %d", &n); err != nil {
		t.Fatalf("%s: %s", args, reply)
	}
	return n
}

const record = `{"id":48213,"name":"Ada Lovelace","active":true,"score":81.25,"tags":["admin","beta"]}`

func TestMemoryFollowsTheDocument(t *testing.T) {
	s, text := newServer(t), "["+strings.Repeat(record+",", 5000)+"1]"
	s.Do("JSON.SET", "k", "$", text)
	full := number(t, s, "MEMORY", "USAGE", "k")
	if full < len(text)/2 || full > len(text) {
		t.Errorf("a text of %d bytes takes %d", len(text), full)
	}
	s.Do("JSON.NUMINCRBY", "k", "$..id", "0.5")
	grown := number(t, s, "JSON.DEBUG", "MEMORY", "k")
	if tally := s.Store.Tally(store.JSON); grown <= full || tally.Bytes != int64(grown) || tally.Values != 1 {
		t.Errorf("with doubles it takes %d after %d, and the tally is %+v", grown, full, tally)
	}
	s.Do("JSON.DEL", "k", "$[1:]")
	if left := number(t, s, "MEMORY", "USAGE", "k"); left > 300 {
		t.Errorf("one record takes %d", left)
	}
	if err := s.Store.Check(); err != nil {
		t.Error(err)
	}
}

// A replica stores whatever its primary accepted. The primary may have other limits, or be valkey-json, which accepts
// invalid UTF-8 and numbers that no double can hold.
func TestWhatAPrimaryAcceptedIsStored(t *testing.T) {
	s := newServer(t)
	s.Step("config", "json.max-path-limit 1\njson.max-document-size 1")
	primary := s.Client("primary")
	primary.Replays = true
	s.Exec(primary, [][]byte{[]byte("JSON.SET"), []byte("k"), []byte("$"), []byte("[[\"\xff\"],9e308]")})
	for command, want := range map[string]string{
		"JSON.STRLEN k [0][0]":   "(integer) 1",
		"JSON.NUMINCRBY k [1] 1": "OVERFLOW",
		"JSON.NUMMULTBY k [1] 0": "OVERFLOW",
		"JSON.RESP k [1]":        "Inf",
	} {
		if got := s.Do(strings.Fields(command)...); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %s", command, got, want)
		}
	}
}
