//go:build e2e

package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"valkey/internal/searched"
	"valkey/testenv"
)

// TestSearchedWords checks that a script that greps INFO or CLIENT LIST for a word such as "role" matches only the
// fields that Valkey has. Sentinels still get the field role_epoch, which those of earlier releases need.
func TestSearchedWords(t *testing.T) {
	t.Parallel()
	c, err := testenv.Dial(testenv.Start(t, "--cluster-enabled", "yes").Addr)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	ask := func(words ...any) string {
		reply, err := c.Call(words...)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprint(reply)
	}
	field := regexp.MustCompile(`(?m)(?:^| )([\w-]+)[:=]`)
	for _, command := range [][]any{{"INFO"}, {"INFO", "all"}, {"CLUSTER", "INFO"}, {"CLIENT", "LIST"}} {
		names := field.FindAllStringSubmatch(ask(command...), -1)
		if len(names) < 10 {
			t.Errorf("%v has only the fields %v", command, names)
		}
		for _, name := range names {
			if word := searched.InInfo(name[1]); word != "" {
				t.Errorf("scripts search %v for %q, which %s contains", command, word, name[1])
			}
		}
	}
	if !strings.Contains(ask("INFO", "everything"), "\nrole_epoch:0") {
		t.Error("INFO everything lacks role_epoch")
	}
	ask("CLIENT", "SETNAME", "sentinel-0123abcd-cmd")
	if !strings.Contains(ask("INFO"), "\nrole_epoch:0") {
		t.Error("a sentinel's INFO lacks role_epoch")
	}
}
