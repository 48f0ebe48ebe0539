//go:build cgo

package modhost_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"valkey/testenv"
)

func TestModuleFindsLibmInTheServer(t *testing.T) {
	converse(t, start(t, "habits").Client(t), "habits.pow x => 9")
}

func TestUnprefixedDirectiveOfRedisKeepsItsPrefix(t *testing.T) {
	converse(t, start(t, "habits", "--habits.on", "no").Client(t), "config get habits.* on => [habits.on no]")
}

func TestDefaultsComeBeforeTheModulesChangesAndSettingsAfter(t *testing.T) {
	loadex := "module loadex " + library(t, "habits")
	converse(t, start(t, "").Client(t), `
		`+loadex+` args off => OK
		config get habits.on => [habits.on no]
		module unload habits => OK
		`+loadex+` config habits.on yes args off => OK
		config get habits.on => [habits.on yes]`)
}

func TestRefusedDeclarationsAreLogged(t *testing.T) {
	log := start(t, "habits").Log()
	for _, want := range []string{"type=short", "command=habits.secret flags=write internal"} {
		if !strings.Contains(log, want) {
			t.Errorf("%s is not in:\n%s", want, log)
		}
	}
}

func TestThreadsShareFreedMemory(t *testing.T) {
	converse(t, start(t, "habits").Client(t), "habits.reuse => 1")
}

func TestFreedMemoryReturnsToTheSystem(t *testing.T) {
	s := start(t, "habits")
	residentMiB := func() int {
		var pages, resident int
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", s.PID()))
		if err == nil {
			_, err = fmt.Sscan(string(text), &pages, &resident)
		}
		if err != nil {
			t.Fatal(err)
		}
		return resident * os.Getpagesize() >> 20
	}
	c := s.Client(t)
	converse(t, c, "habits.fill => OK\nping => PONG")
	full := residentMiB()
	converse(t, c, "habits.fill drop => OK")
	testenv.Eventually(t, eventWait, "most of 64 MiB is given back", func() bool { return residentMiB() < full-48 })
}

func TestArgumentsOutliveTheirCallback(t *testing.T) {
	s := start(t, "")
	c := s.Client(t)
	converse(t, c, "module load "+library(t, "habits")+" loaded => OK")
	for _, line := range []string{"habits.wait kept", "auth kept secret"} {
		if err := s.Client(t).Send([]byte(line + "\r\n")); err != nil {
			t.Fatal(err)
		}
		var got string
		testenv.Eventually(t, eventWait, line+" waits", func() bool {
			got = do(c, "habits.wake other words")
			return got != "nobody"
		})
		if got != "[loaded kept]" {
			t.Errorf("%s: the module sees %q", line, got)
		}
	}
}
