package json_test

import (
	"math/rand/v2"
	"strings"
	"testing"
)

// Whatever a path means to a primary that runs as RedisJSON, a replica gets the same document without an error, whether
// it reads paths as RedisJSON or as valkey-json.
func TestRandomPathsReplay(t *testing.T) {
	const document = `{"a":{"n":5,"a":{"n":1,"t":true},"b":{"n":9.5,"a":[3]}},"b":[{"n":1},{"n":7,"b":"s"},[1,8],4],` +
		`"x/y":1,"$a":{"\"":[2]}}`
	steps := strings.Fields(`.a .b .n a .* [*] ..a ..* [0] [-9] [2,0] [1:] .x~1y [?(@.n>2)] [?(@.n!=1)] [?(@>2)] [?@]
		[?(@.n>6||@.n<2)] ..[?(@.n)]`)
	commands := []string{
		"JSON.DEL k P", `JSON.SET k P {"a":{"n":0}}`, "JSON.MERGE k P null", `JSON.MERGE k P {"n":null,"z":1}`,
		"JSON.MSET k $.q 1 k P 2 k $.r 3", "JSON.CLEAR k P", "JSON.TOGGLE k P", "JSON.NUMINCRBY k P 0.1",
		"JSON.NUMMULTBY k P 2", `JSON.STRAPPEND k P "x"`, "JSON.ARRAPPEND k P 1", "JSON.ARRINSERT k P 0 1",
		"JSON.ARRPOP k P 0", "JSON.ARRTRIM k P -1 -1",
	}
	primary, replica := newServer(t), newServer(t)
	primary.Config.Loadmodule[0].Path = "rejson.so"
	replica.Config.Loadmodule[0].Path = "rejson.so"
	link := replica.Client("primary")
	link.Replays = true
	stream := &effects{}
	primary.Engine.Effects.SetAOF(stream)
	rng := rand.New(rand.NewPCG(1, 2))
	for round := range 5000 {
		path := "$"
		for range 1 + rng.IntN(3) {
			path += steps[rng.IntN(len(steps))]
		}
		command := strings.Replace(commands[rng.IntN(len(commands))], "k P", "k "+path, 1)
		primary.Do("JSON.SET", "k", "$", document)
		primary.Do("PEXPIRE", "k", "5000")
		primary.Do(strings.Fields(command)...)
		replica.Engine.FromRedis = round%4 == 0
		for _, argv := range *stream {
			replica.Exec(link, argv)
		}
		if failures := replica.Do("INFO", "errorstats"); strings.Contains(failures, "count=") {
			t.Fatalf("%s fails on the replica: %s", command, failures)
		}
		*stream = nil
		for _, check := range []string{"JSON.GET", "PTTL"} {
			if want, got := primary.Do(check, "k"), replica.Do(check, "k"); got != want {
				t.Fatalf("%s: the replica has %s, the primary %s", command, got, want)
			}
		}
	}
}

// TestAFilterMeansWhatItsSenderMeant checks that a replicated JSONPath filter is evaluated as its sender evaluated it.
// Release 0.4.0 propagated filter paths unchanged, and evaluated them as valkey-json does, even if the module was
// loaded under RedisJSON's name.
func TestAFilterMeansWhatItsSenderMeant(t *testing.T) {
	for sender, want := range map[string]string{"client": "2", "Redis": "2", "0.4.0": ""} {
		s := newServer(t)
		s.Config.Loadmodule[0].Path = "rejson.so"
		s.Engine.FromRedis = sender == "Redis"
		s.Client("sender").Replays = sender != "client"
		s.Do("JSON.SET", "k", "$", `{"id":1,"cart":{"n":42,"pen":{"n":2},"lamp":{"n":40}}}`)
		s.Step("run", "sender: JSON.DEL k $.cart[?(@.n>10)]")
		if got := s.Do("JSON.GET", "k", "$.cart.*.n"); got != `"[`+want+`]"` {
			t.Errorf("from %s: %s is left, want [%s]", sender, got, want)
		}
	}
}
