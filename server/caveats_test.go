package server_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// logged is a client of a server whose log a test reads.
type logged struct {
	*testenv.Client
	t   *testing.T
	log string
}

func startLogged(t *testing.T, args ...string) logged {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	return logged{testenv.Connect(t, start(t, append(args, "--logfile", log)...)), t, log}
}

func (l logged) run(commands ...string) {
	l.t.Helper()
	for _, command := range commands {
		if err, failed := l.Do(words(command)...).(testenv.Error); failed {
			l.t.Fatalf("%s: %s", command, err)
		}
	}
}

func (l logged) count(text string) int {
	l.t.Helper()
	log, err := os.ReadFile(l.log)
	if err != nil {
		l.t.Fatal(err)
	}
	return strings.Count(string(log), text)
}

// warnsOnce checks that the log lacks text, and contains it exactly once after commands have run.
func (l logged) warnsOnce(text string, commands ...string) {
	l.t.Helper()
	before := l.count(text)
	l.run(commands...)
	testenv.Eventually(l.t, 10*time.Second, text, func() bool { return l.count(text) > before })
	if after := l.count(text); before != 0 || after != 1 {
		l.t.Errorf("%q is logged %d times before %v, and %d times after", text, before, commands, after)
	}
}

func TestAPayloadWithoutTheIDsOfProducersIsWarnedOf(t *testing.T) {
	port, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	start(t, "--port", port)
	for _, command := range []string{"DUMP %s", "MIGRATE 127.0.0.1 " + port + " %s 0 9000 COPY REPLACE"} {
		l := startLogged(t)
		l.run("XADD plain * f v", "XADD s IDMP p 1 * f v", fmt.Sprintf(command, "plain"))
		l.warnsOnce("XADD IDMP", fmt.Sprintf(command, "s"), fmt.Sprintf(command, "s"))
	}
}

func TestTheDifferencesOfXNackAreWarnedOf(t *testing.T) {
	const release = "XNACK s g FAIL IDS 1 1-1"
	l := startLogged(t)
	l.run("XADD s 1-1 f v", "XGROUP CREATE s g 0", release)
	l.warnsOnce("consumer with the empty name", "XREADGROUP GROUP g c STREAMS s >", release, release)
	l.warnsOnce("XNACK has acknowledged", "XDEL s 1-1", release)
}
