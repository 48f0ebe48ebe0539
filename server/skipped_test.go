package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"valkey/testenv"
)

// logOf returns what a server has logged once it has answered a command.
func logOf(t *testing.T, command string, args ...string) string {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	testenv.Connect(t, start(t, append(args, "--logfile", log)...)).Do(words(command)...)
	text, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestASettingWithoutEffectNamesItsConsequence(t *testing.T) {
	const name, want = "search.max-search-result-fields-count", "is set but has no effect: a key with more fields"
	for _, log := range []string{
		logOf(t, "PING", "--loadmodule", "search", "--"+name, "5"),
		logOf(t, "CONFIG SET "+name+" 5", "--loadmodule", "search"),
	} {
		if !strings.Contains(log, name+" "+want) {
			t.Errorf("no warning in:\n%s", log)
		}
	}
}

func TestTheLocaleOfTheEnvironmentIsNamed(t *testing.T) {
	t.Setenv("LC_ALL", "")
	t.Setenv("LANG", "sv_SE.UTF-8")
	for _, tt := range []struct {
		collate, directive string
		warns              bool
	}{{"", "", true}, {"C.UTF-8", "", false}, {"de_DE", "C", false}} {
		t.Setenv("LC_COLLATE", tt.collate)
		if log := logOf(t, "PING", "--locale-collate", tt.directive); strings.Contains(log, "locale-collate") != tt.warns {
			t.Errorf("%v:\n%s", tt, log)
		}
	}
}
