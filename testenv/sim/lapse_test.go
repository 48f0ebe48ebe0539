package sim

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"valkey/sentinel/ledger"
)

// resumePair boots the pair while it is cut off, and returns its primary once that acknowledges writes.
func (l *lone) resumePair() *server {
	for _, i := range l.pair {
		l.boot(i)
	}
	l.Run(20 * time.Second)
	for _, i := range l.pair {
		if s := l.Servers[i]; s.strict.rules.Leased(s.clock()) {
			return s
		}
	}
	l.must(false, "the pair does not resume")
	return nil
}

// pairServesFor fails if primary is demoted, or one of the pair's sentinels names another server, even for a moment.
func (l *lone) pairServesFor(d time.Duration, primary *server) {
	l.t.Helper()
	strays := func(i int) bool { return l.answer(l.Nodes[i], 0) != primary.addr() }
	replaced := func() bool { return primary.primary != "" || slices.ContainsFunc(l.pair, strays) }
	l.must(!l.Until(d, replaced), "the pair's primary is replaced")
	l.must(primary.strict.rules.Leased(primary.clock()), "the pair does not serve")
	l.must(!l.sentinel.Alive() || l.answer(l.sentinel, 0) == primary.addr(), "the survivor is still named")
}

func (l *lone) switchOff() {
	l.survivor.shutDown(l.sentinel.kill)
	l.Run(time.Second)
}

// TestAbsentSurvivorGivesWay leaves it to the check nothing-erased that the survivor's writes are set aside.
func TestAbsentSurvivorGivesWay(t *testing.T) {
	down := func(l *lone) *server {
		l.switchOff()
		return l.resumePair()
	}
	absences := map[string]func(l *lone) *server{
		"down":                  down,
		"beside a running pair": down,
		"frozen": func(l *lone) *server {
			l.survivor.frozen = true
			l.sentinel.kill()
			return l.resumePair()
		},
		"down later": func(l *lone) *server {
			primary := l.resumePair()
			l.switchOff()
			l.Run(time.Minute)
			return primary
		},
		"outforced": func(l *lone) *server {
			l.switchOff()
			for _, i := range l.pair {
				l.boot(i)
			}
			l.Run(5 * time.Second)
			l.Nodes[1].force(ledger.Addr{})
			return l.resumePair()
		},
	}
	for name, absence := range absences {
		for _, first := range []string{"both", "server", "sentinel", "cut off"} {
			for _, survivor := range []int{0, 2} {
				t.Run(fmt.Sprint(name, "/", first, "/", survivor), func(t *testing.T) {
					l := runAlone(t, outage{survivor: survivor, always: true, staysOn: name == "beside a running pair"})
					l.returnBeside(absence(l), first)
				})
			}
		}
	}
}

// returnBeside brings back the part of the survivor's machine that comes first, and later the rest.
func (l *lone) returnBeside(primary *server, first string) {
	wake := func() {
		l.survivor.frozen = false
		if !l.survivor.up {
			l.survivor.start(withAll)
		}
	}
	if first != "sentinel" {
		wake()
	}
	if first != "server" {
		l.revive(l.sentinel)
	}
	if first == "cut off" {
		l.Run(15 * time.Second)
	}
	clear(l.Net.cuts)
	l.pairServesFor(20*time.Second, primary)
	l.must(first == "sentinel" || l.survivor.primary == primary.addr(), "the survivor does not follow")
	wake()
	l.boot(slices.Index(l.Servers, l.survivor))
	l.pairServesFor(20*time.Second, primary)
	l.endsWith(primary.last)
}

func TestRestartIsNoAbsence(t *testing.T) {
	for n := range 4 {
		l := runAlone(t, outage{survivor: n & 2, always: true})
		if n&1 == 0 {
			l.restartMachine()
		}
		l.resumePair()
		if n&1 != 0 {
			l.restartMachine()
		}
		l.Run(time.Second)
		clear(l.Net.cuts)
		l.staysFor(20 * time.Second)
		l.must(l.warnsOfTwoHistories(l.sentinel), "the pair's writes are not named")
		l.must(l.answer(l.Nodes[1], 0) == l.survivor.addr(), "the pair's sentinel keeps its primary")
	}
}

func TestServingSurvivorOutranksARunningPair(t *testing.T) {
	for _, survivor := range []int{0, 2} {
		l := runAlone(t, outage{survivor: survivor, always: true, staysOn: true})
		l.restartMachine()
		l.Run(time.Second)
		clear(l.Net.cuts)
		l.staysFor(20 * time.Second)
		l.endsWith(l.survivor.last)
	}
}
