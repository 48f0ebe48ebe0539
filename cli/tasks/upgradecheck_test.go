package tasks

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"valkey/cli/client"
	"valkey/cli/sentinels"
)

// array encodes elements as a RESP array. An element that ends in a line feed is taken as already encoded.
func array(elements ...string) string {
	text := fmt.Sprintf("*%d\r\n", len(elements))
	for _, e := range elements {
		if !strings.HasSuffix(e, "\n") {
			e = fmt.Sprintf("$%d\r\n%s\r\n", len(e), e)
		}
		text += e
	}
	return text
}

func categorized(categories ...string) string {
	return array(array("json.get", "", "", "", "", "", array(categories...)))
}

// answersOf040 holds the replies of a server of release 0.4.0, by command prefix.
var answersOf040 = map[string]string{
	"PING": "+PONG\r\n",
	"MODULE LIST": array(array("name", "ReJSON", "path", "/lib/rejson.so", "args", array()),
		array("name", "search", "path", "redisearch.so", "args", array("TIMEOUT", "7", "MINPREFIX", "1"))),
	"COMMAND INFO json.get":             categorized("@read", "@fast", "@json"),
	"COMMAND INFO loadrdb":              array(array("loadrdb")),
	"CONFIG GET search.default-dialect": array(),
	"CONFIG GET search.default-timeout": array("search.default-timeout-ms", "50000"),
	"CONFIG GET search.tag-min":         array("search.tag-min-prefix-length", "3"),
	"ACL LIST": array("user default on nopass ~* &* +@all",
		"user shop on #5ec4e7 ~* &* -@all +@read +@write"),
	"INFO search": "$26\r\nsearch_number_of_indexes:1\r\n",
	"FT._LIST":    array("items"),
	"FT.INFO items": array("index_definition", array("key_type", "JSON"),
		"attributes", array(array("identifier", "$.a[-1]", "type", "NUMERIC"))),
}

func TestUpgradeCheck(t *testing.T) {
	const denied = "-NOPERM no\r\n"
	for name, c := range map[string]struct {
		changes     map[string]string
		err         error
		said, never []string
	}{
		"0.4.0": {nil, ErrUpgradeChanges, []string{
			"module rejson.so", "restore: search-default-dialect 2", "restore: search-timeout 50000",
			"restore: ACL SETUSER shop +", "index items", "malformed number", "by $.a[-1]", "Look for search-*",
		}, []string{"0.3.0", "user default", "5ec4e7", "search-min-prefix", "Not checked"}},
		"0.3.0": {
			map[string]string{"COMMAND INFO loadrdb": array("$-1\r\n")}, ErrUpgradeChanges,
			[]string{"may be of release 0.3.0", "run them after the upgrade"}, nil,
		},
		"a line break in a name": {
			map[string]string{"FT._LIST": array("items\n2")}, ErrUpgradeChanges, []string{`index items\n2, on`}, nil,
		},
		"0.5.0": {
			map[string]string{"COMMAND INFO json.get": categorized("@read")}, nil, []string{"Checked 1 server"}, nil,
		},
		"Valkey's names": {
			map[string]string{"MODULE LIST": array(array("path", "json"))}, nil, []string{"Checked 1 server"}, nil,
		},
		"the users are denied": {
			map[string]string{"ACL LIST": denied}, errIncomplete, []string{"Not checked: the users", "index items"}, nil,
		},
		"the modules are denied": {
			map[string]string{"MODULE LIST": denied}, errIncomplete, []string{"Not checked: anything"}, []string{"Checked 1"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			answers := maps.Clone(answersOf040)
			maps.Copy(answers, c.changes)
			server := fakeNode(t, "server", func(command string) string {
				for start, answer := range answers {
					if strings.HasPrefix(command, start) {
						return answer
					}
				}
				t.Errorf("the check has sent %s", command)
				return denied
			})
			primary := array("name", "m", "ip", "127.0.0.1", "port", fmt.Sprint(server.Target.Port))
			sentinel := fakeNode(t, "sentinel", func(command string) string {
				if strings.HasSuffix(command, " MASTER m") {
					return primary
				}
				return array()
			})
			group, err := sentinels.New(sentinel.Target.Address(), "m", "", client.Local())
			must(t, err)
			var out strings.Builder
			if err := Run([]string{"upgrade-check"}, Shell{Group: group, Out: &out}); !errors.Is(err, c.err) {
				t.Errorf("the result is %v, want %v", err, c.err)
			}
			for _, text := range c.said {
				if !strings.Contains(out.String(), text) {
					t.Errorf("%q is missing from\n%s", text, &out)
				}
			}
			for _, text := range c.never {
				if strings.Contains(out.String(), text) {
					t.Errorf("%q is in\n%s", text, &out)
				}
			}
		})
	}
}
