package core_test

import (
	"testing"
	"time"

	"valkey/server/replica/core"
)

var dead = core.Lost{Followed: true, Silent: true}

func TestOnlyStreamsThatStallAtOneOffsetGetSmallPackets(t *testing.T) {
	closed, stuck, refused := core.Lost{Followed: true}, core.Lost{Silent: true}, core.Lost{}
	type end struct {
		offset int64
		how    core.Lost
	}
	for name, c := range map[string]struct {
		ends  []end
		next  string
		small bool
	}{
		"a forgotten connection":      {[]end{{5, dead}}, "b", false},
		"a lossy path":                {[]end{{5, dead}, {6, dead}, {7, dead}}, "a", false},
		"an idle link that is killed": {[]end{{5, closed}, {5, closed}, {5, closed}}, "a", false},
		"an unreachable primary":      {[]end{{5, stuck}, {5, stuck}, {5, stuck}}, "b", false},
		"a crashed primary":           {[]end{{5, dead}, {5, refused}, {5, refused}}, "b", false},
		"stuck TLS handshakes":        {[]end{{5, dead}, {5, stuck}, {5, stuck}}, "a", true},
		"a failover may still come":   {[]end{{5, dead}, {5, dead}}, "a", false},
		"it has come":                 {[]end{{5, dead}, {5, closed}}, "b", true},
		"it has not":                  {[]end{{5, dead}, {5, dead}, {5, dead}}, "a", true},
	} {
		var p core.PacketSize
		for _, e := range c.ends {
			p.Lost(e.how, "a", e.offset)
		}
		if got := p.Choose(c.next, time.Second); got != c.small {
			t.Errorf("%s: small packets = %t", name, got)
		}
	}
}

func TestLargePacketsReturnOnTrial(t *testing.T) {
	for stallAt, want := range map[time.Duration]bool{12 * time.Minute: true, 22 * time.Minute: false} {
		var p core.PacketSize
		for range 3 {
			p.Lost(dead, "a", 5)
		}
		if !p.Choose("a", time.Minute) || !p.IsSmall(10*time.Minute) || p.Choose("a", 11*time.Minute) {
			t.Fatal("small packets do not last for ten minutes")
		}
		p.Lost(dead, "a", 9)
		if got := p.Choose("a", stallAt); got != want {
			t.Errorf("after one stall at %v, small packets = %t", stallAt, got)
		}
	}
}

func TestOnlyASuspectStrictReplicaHurriesItsHandshake(t *testing.T) {
	var p core.PacketSize
	if limit := p.HandshakeMax(true); limit != 0 {
		t.Errorf("a healthy path has a limit of %v", limit)
	}
	p.Lost(dead, "a", 5)
	if p.HandshakeMax(true) == 0 {
		t.Error("a suspect path has no limit")
	}
	if limit := p.HandshakeMax(false); limit != 0 {
		t.Errorf("the limit of %v outlasts strict mode", limit)
	}
}
