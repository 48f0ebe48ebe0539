package syntax_test

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"valkey/testenv"
)

var generate = flag.Bool("generate", false, "write offline.txt")

func TestMain(m *testing.M) { os.Exit(testenv.Main(m)) }

const offlineFile = "offline.txt"

// TestOfflineIsCurrent compares the embedded offline.txt with the server's COMMAND DOCS. With -generate it rewrites the
// file.
func TestOfflineIsCurrent(t *testing.T) {
	c := testenv.Start(t).Client(t)
	c.Do("HELLO", 3)
	docs, _ := c.Do("COMMAND", "DOCS").(testenv.Map)
	commands := make([]string, 0, len(docs)/2)
	for i := 0; i+1 < len(docs); i += 2 {
		commands = append(commands, string(appendDocs(appendDocs(nil, docs[i]), docs[i+1])))
	}
	slices.Sort(commands)
	want := strings.Join(commands, "")
	if *generate {
		if err := os.WriteFile(offlineFile, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if got, err := os.ReadFile(offlineFile); err != nil || string(got) != want {
		t.Errorf("%s is not current: run `make generate` (%v)", offlineFile, err)
	}
}

// unread are the parts of COMMAND DOCS that a Book has no use for.
var unread = []string{"complexity", "history", "doc_flags", "deprecated_since", "replaced_by", "key_spec_index"}

// appendDocs appends part of the docs in RESP, but with LF instead of CRLF.
func appendDocs(b []byte, v any) []byte {
	switch v := v.(type) {
	case testenv.Map:
		var entries testenv.Map
		for i := 0; i+1 < len(v); i += 2 {
			if !slices.Contains(unread, v[i].(string)) {
				entries = append(entries, v[i], v[i+1])
			}
		}
		return appendAll(fmt.Appendf(b, "%%%d\n", len(entries)/2), entries)
	case testenv.Set:
		return appendAll(fmt.Appendf(b, "*%d\n", len(v)), v)
	case []any:
		return appendAll(fmt.Appendf(b, "*%d\n", len(v)), v)
	}
	return fmt.Appendf(b, "+%s\n", v)
}

func appendAll(b []byte, values []any) []byte {
	for _, v := range values {
		b = appendDocs(b, v)
	}
	return b
}
