package core

import (
	"bytes"
	"net/netip"
	"strings"
	"testing"

	"valkey/protocol/keep"
	"valkey/protocol/mux"
)

// Package frontsim covers the rest, but has neither older servers nor addresses of these kinds.

func TestOnlyAServerThatKnowsShardPortsIsToldThem(t *testing.T) {
	first, second := mux.ShardPorts{strings.Repeat("a", 40): 6400}, mux.ShardPorts{strings.Repeat("b", 40): 6401}
	for level, want := range map[keep.LinkLevel]bool{keep.Challenges: false, keep.ShardPorts: true} {
		r := newRig(t)
		r.level = level
		r.ServeCluster(keep.Entrance{})
		r.TellShardPorts(first)
		r.connect()
		r.TellShardPorts(second)
		r.EndTurn()
		for _, ports := range []mux.ShardPorts{first, second} {
			if got := bytes.Contains(r.server.out, mux.AppendShardPorts(nil, ports)); got != want {
				t.Errorf("a server of level %d is told %v: %t, want %t", level, ports, got, want)
			}
		}
	}
}

func TestGreetingNamesTheHostOfTheOtherPorts(t *testing.T) {
	for name, c := range map[string]struct{ host, local, want string }{
		"the option comes first": {"front.example", "10.0.0.1:6401", `"entrance":{"host":"front.example","port":6401}`},
		"a zone is left out":     {"", "[fe80::1%eth0]:6402", `"entrance":{"host":"fe80::1","port":6402}`},
	} {
		r := newRig(t)
		r.ServeCluster(keep.Entrance{Host: c.host})
		r.Admit(new(socket), netip.AddrPort{}, Entry{Local: netip.MustParseAddrPort(c.local)}, 0)
		r.connect()
		if !bytes.Contains(r.server.out, []byte(c.want)) {
			t.Errorf("%s: the server gets %q, want %s in it", name, r.server.out, c.want)
		}
	}
}
