package syntax

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestHints(t *testing.T) {
	book := Offline()
	tests := []struct{ line, want string }{
		{"", ""},
		{"GET", ""},
		{"get ", "key"},
		{"GET abc ", ""},
		{"GET abc too many", ""},
		{`GET "open`, ""},
		{"NOSUCHCOMMAND ", ""},
		{"config set maxmemory ", "value [parameter value ...]"},
		{"CONFIG SET a b c ", "value [parameter value ...]"},
		{"CONFIG SET a b ", "[parameter value ...]"},
		{"LPOP key 3 ", ""},
		{"MGET a b ", "[key ...]"},
		{"XRANGE k - + COUNT ", "count"},
		{"XRANGE k - + COU", "[COUNT count]"},
		{"ZADD k ", "[NX|XX] [GT|LT] [CH] [INCR] score member [score member ...]"},
		{"ZADD k ch lt ", "[NX|XX] [INCR] score member [score member ...]"},
		{"ZADD k 1 ", "member [score member ...]"},
		{"ZADD k notanumber ", ""},
		{"SCAN 0 COUNT ", "count [MATCH pattern] [TYPE type]"},
		{"SET k v PX 5 ", "[NX|XX|IFEQ comparison-value] [GET]"},
		{"SET k v PX soon ", ""},
		{"SET k v KEEPTTL GET ", "[NX|XX|IFEQ comparison-value]"},
		{"ZRANDMEMBER k 3 ", "[WITHSCORES]"},
		{"BITFIELD_RO k GET u8 ", "offset [GET encoding offset ...]]"},
		{"MIGRATE h 1 ", `key|"" destination-db timeout [COPY] [REPLACE] [AUTH password|AUTH2 username password] ` +
			`[KEYS key [key ...]]`},
	}
	for _, tt := range tests {
		if got := book.Hint(tt.line); got != tt.want {
			t.Errorf("%q: %q, not %q", tt.line, got, tt.want)
		}
	}
}

func TestComplete(t *testing.T) {
	book := Offline()
	tests := []struct{ line, want string }{
		{"getd", "GETDEL"},
		{"config re", "CONFIG RESETSTAT,CONFIG REWRITE"},
		{"help  getd", "help  GETDEL"},
		{"help @hyp", "help @hyperloglog"},
		{"@hyp", ""},
		{"nosuch", ""},
	}
	for _, tt := range tests {
		if got := strings.Join(book.Complete(tt.line), ","); got != tt.want {
			t.Errorf("%q: %q, not %q", tt.line, got, tt.want)
		}
	}
}

func TestNamed(t *testing.T) {
	book := Offline()
	for topic, want := range map[string]string{"getdel": "GETDEL", "memory doctor": "MEMORY DOCTOR", "no such": ""} {
		var names []string
		for _, c := range book.Named(strings.Fields(topic)) {
			names = append(names, c.Name())
		}
		if strings.Join(names, ",") != want {
			t.Errorf("%s: %q", topic, names)
		}
	}
	if all := book.Named([]string{"@hyperloglog"}); !slices.ContainsFunc(all, func(c *Command) bool {
		return c.Name() == "PFADD" && c.Summary != "" && c.Since == "2.8.9" && c.Syntax() == "key [element [element ...]]"
	}) {
		t.Errorf("%d commands, without the PFADD that is known", len(all))
	}
}

// TestExamplesFit feeds generated examples to Hint. A word that does not fit the syntax would make the hint empty.
func TestExamplesFit(t *testing.T) {
	book, rng := Offline(), rand.New(rand.NewPCG(1, 1))
	for i := range book {
		if name := book[i].Name(); name == "CLIENT KILL" || name == "CLUSTER REPLICATE" {
			continue // Their first form, an address or a node id, matches any word.
		}
		for range 20 {
			words := book[i].Example(rng)
			args := words[len(book[i].Words):]
			if taken, _ := takeAll(book[i].Args, args); taken < len(args) {
				t.Errorf("%q: %d arguments fit", words, taken)
				break
			}
		}
	}
}
