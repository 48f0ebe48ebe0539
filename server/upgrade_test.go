package server_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/configs"
	"valkey/configs/upgrade"
	"valkey/frontend/resp"
	"valkey/internal/vfs"
	"valkey/testenv"
)

var (
	redisNames  = []string{"--loadmodule", "rejson.so", "--loadmodule", "redisbloom.so", "--loadmodule", "redisearch.so"}
	valkeyNames = []string{"--loadmodule", "json", "--loadmodule", "bf", "--loadmodule", "search"}
)

// moduleCalls returns a call of each command of the modules, with as many arguments as it needs.
func moduleCalls(c *testenv.Client) (calls []string) {
	var add func(commands []any)
	add = func(commands []any) {
		for _, command := range commands {
			fields := command.([]any)
			name := strings.ReplaceAll(fmt.Sprint(fields[0]), "|", " ")
			arity, _ := strconv.Atoi(strings.TrimPrefix(fmt.Sprint(fields[1]), "-"))
			if subs, _ := fields[9].([]any); len(subs) > 0 {
				add(subs)
			} else if strings.Contains(name, ".") {
				calls = append(calls, name+strings.Repeat(" k", arity-len(strings.Fields(name))))
			}
		}
	}
	add(c.Do("COMMAND").([]any))
	slices.Sort(calls)
	return calls
}

func randomRules(rng *rand.Rand) string {
	names := strings.Fields(`@all @read @write @fast @slow @dangerous @admin @json @bloom @search @string ft.info ft._shard
		ft.cursor|read json.debug json.get ft.dropindex`)
	rules := []string{[]string{"~*", "~k", "~other", "%R~*"}[rng.IntN(4)]}
	for range rng.IntN(5) {
		rules = append(rules, []string{"+", "+", "-"}[rng.IntN(3)]+names[rng.IntN(len(names))])
	}
	return strings.Join(rules, " ")
}

// A server whose modules are loaded under Valkey's names stands in for release 0.4.0, which gave them those ACL
// categories under every name.
func TestTheAdvisedRulesRestoreEveryUser(t *testing.T) {
	former, now := testenv.Connect(t, start(t, valkeyNames...)), testenv.Connect(t, start(t, redisNames...))
	config, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: t.TempDir(), Args: redisNames})
	if err != nil {
		t.Fatal(err)
	}
	calls := moduleCalls(now)
	allowed := func(c *testenv.Client) []string {
		return slices.DeleteFunc(slices.Clone(calls), func(call string) bool {
			return fmt.Sprint(c.Do(words("ACL DRYRUN u "+call)...)) != "OK"
		})
	}
	findings := func(c *testenv.Client) []upgrade.Finding {
		s := upgrade.Server{Modules: config.Loadmodule}
		for _, line := range c.Do("ACL", "LIST").([]any) {
			s.Users = append(s.Users, fmt.Sprint(line))
		}
		return slices.DeleteFunc(s.Findings(), func(f upgrade.Finding) bool { return f.Kind == "module" })
	}
	rng, affected := rand.New(rand.NewPCG(1, 2)), 0
	for round := range 150 {
		rules, plain := randomRules(rng), round%2 == 0
		setup := []string{"ACL DELUSER u", "ACL DELROLE r", "ACL SETUSER u on " + rules}
		if !plain {
			setup = append(setup, "ACL SETROLE r "+randomRules(rng)+" ("+randomRules(rng)+")",
				"ACL SETUSER u role=r ("+randomRules(rng)+") ("+randomRules(rng)+")")
		}
		for _, line := range setup {
			former.Do(words(line)...)
			now.Do(words(line)...)
		}
		want, found := allowed(former), findings(now)
		if plain && slices.Equal(allowed(now), want) && len(found) > 0 && strings.HasPrefix(rules, "~*") {
			t.Fatalf("%q is not affected, but is advised %v", setup, found)
		}
		if beforehand := findings(former); !slices.Equal(beforehand, found) {
			t.Fatalf("%q is advised %v beforehand, and %v afterwards", setup, beforehand, found)
		}
		for _, f := range found {
			affected++
			wantReply(t, now.Do(words(f.Restore)...), "OK")
			wantReply(t, former.Do(words(f.Restore)...), "OK")
		}
		if got := allowed(now); !slices.Equal(got, want) || !slices.Equal(allowed(former), want) {
			t.Fatalf("%q and %v allow\n%q, want\n%q", setup, found, got, want)
		}
		if left := findings(now); len(left) > 0 {
			t.Fatalf("%q and %v are still advised %v", setup, found, left)
		}
	}
	if affected < 50 || len(calls) < 70 {
		t.Errorf("only %d findings on %d commands", affected, len(calls))
	}
}

var advice = regexp.MustCompile(`(?m) # .* about=(\S+) ([^\s:]+).* restore=.*$`)

// advised starts a server in dir, and returns the kinds and names in the upgrade warnings that it logs.
func advised(t *testing.T, dir string, args ...string) string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	socket, stop, err := launch(t, vfs.OS{}, dir, append([]string{"--dir", dir, "--logfile", log}, args...)...)
	if err != nil {
		t.Fatal(err)
	}
	wantLines(t, socket, "SET other 1", "+OK", "SAVE", "+OK")
	if err := stop(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, match := range advice.FindAllStringSubmatch(string(text), -1) {
		names = append(names, match[1]+" "+match[2])
	}
	return strings.Join(slices.Compact(names), ", ")
}

func TestDataOfAnEarlierReleaseNamesWhatHasChanged(t *testing.T) {
	const (
		indexes = "SELECT 0; FT.CREATE plain ON JSON SCHEMA $.a[*] AS a TAG; SELECT 3;" +
			"FT.CREATE filtered ON JSON SCHEMA $.a[?(@.b)].c AS c TAG;"
		modules = "module rejson.so, module redisbloom.so, module redisearch.so, "
		users   = "role readers, user shop, "
		all     = modules + "setting search-default-dialect, setting bf-error-rate, " + users + "index plain, index filtered"
	)
	file := filepath.Join(t.TempDir(), "users.acl")
	const accounts = "role readers ~* +@read\nuser shop on nopass (~* +@fast)\nuser cache on nopass ~* +@string +@json\n"
	if err := os.WriteFile(file, []byte(accounts), 0o600); err != nil {
		t.Fatal(err)
	}
	mixed := []string{"--loadmodule", "rejson.so", "--loadmodule", "search"}
	for name, c := range map[string]struct {
		base, log string
		names     []string
		want      string
	}{
		"0.4.0":                 {baseOf040, indexes, redisNames, all},
		"without a preamble":    {"", indexes, redisNames, all},
		"after Redis":           {baseOfRedis, indexes + "#RH:0 0", redisNames, all},
		"only JSON is Redis's":  {baseOf040, indexes, mixed, "module rejson.so, user shop, index filtered"},
		"Valkey's names":        {baseOf040, indexes, valkeyNames, ""},
		"0.5.0":                 {baseOf050, indexes, redisNames, ""},
		"0.5.0 has taken over":  {baseOf040, indexes + "#CK:; SELECT 0", redisNames, ""},
		"Redis":                 {baseOfRedis, indexes, redisNames, ""},
		"nothing has been done": {"", "", redisNames, ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := logFolder(t, c.base, c.log)
			args := slices.Concat(c.names, []string{
				"--aclfile", file, "--bf-error-rate", "0.2", "--bf-initial-size", "100", "--appendonly", "yes",
			})
			if got := advised(t, dir, args...); got != c.want {
				t.Errorf("the log warns of\n%s, want\n%s", got, c.want)
			}
			for _, appendonly := range []string{"yes", "no"} {
				if got := advised(t, dir, append(args, "--appendonly", appendonly)...); got != "" {
					t.Errorf("with appendonly %s, the next start warns of %s", appendonly, got)
				}
			}
		})
	}
}

func TestTheAdvisedLinesRestoreTheSettings(t *testing.T) {
	const lines = "loadmodule redisearch.so TIMEOUT 7 MINPREFIX 1\nloadmodule redisbloom.so INITIAL_SIZE 5\n" +
		"search-default-scorer TFIDF\nbf-error-rate 0.2\nbf-expansion-factor 4\nbf.bloom-expansion 3\n"
	load := func(text string) *configs.Config {
		c, err := configs.Load(configs.Source{FS: vfs.OS{}, Dir: "/", Args: []string{"-"}, Stdin: strings.NewReader(text)})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	restored := lines
	for _, f := range (&upgrade.Server{Settings: load(lines).Adopted}).Findings() {
		restored += f.Restore + "\n"
	}
	c := load(restored)
	got := fmt.Sprint(c.SearchDefaultDialect, c.SearchDefaultTimeoutMs, c.SearchTagMinPrefixLength, c.BfBloomCapacity,
		c.BfBloomExpansion) + " " + c.Get("bf.bloom-fp-rate")[0].Value + " " + c.SearchDefaultScorer
	if want := "2 50000 2 100 3 0.01 BM25STD"; got != want || len(c.Adopted) > 0 {
		t.Errorf("%sgives %s, want %s; still adopted: %v", restored, got, want, c.Adopted)
	}
}

func TestAnAdvisedCommandSurvivesACommandLine(t *testing.T) {
	c := testenv.Connect(t, start(t, redisNames...))
	wantReply(t, c.Do("ACL", "SETUSER", "o'neil", "on", `("~it's" +@fast)`), "OK")
	s := upgrade.Server{Modules: []configs.LoadedModule{{Module: &configs.JSONModule, Path: "rejson.so"}}}
	for _, line := range c.Do("ACL", "LIST").([]any) {
		s.Users = append(s.Users, fmt.Sprint(line))
	}
	found := s.Findings()
	argv, _ := resp.SplitWords([]byte(found[len(found)-1].Restore), nil)
	var command []any
	for _, word := range argv {
		command = append(command, string(word))
	}
	wantReply(t, c.Do(command...), "OK")
	wantReply(t, c.Do("ACL", "DRYRUN", "o'neil", "JSON.GET", "it's"), "OK")
}
