//go:build e2e

package ha_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// A port keeps its clients when a new shard lowers its share, so the shares alone do not bound the sum.
func TestClientsOfAllShardsLeaveTheFrontPortItsOwnFiles(t *testing.T) {
	t.Parallel()
	const files, reserved, early = 1024, 256, 380
	g := startGrowing(t)
	s := g.front
	s.leadsTo(g.Fleet)
	noError(t, unix.Prlimit(s.PID(), unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: files, Max: files}, nil))
	var clients []*testenv.Client
	fill := func(port *ha.Node, most int) {
		for range most {
			c := testenv.Connect(t, port.Addr)
			if reply, err := c.Call("PING"); fmt.Sprint(reply) != "PONG" {
				if text := fmt.Sprint(reply, err); !strings.Contains(text, "max number of clients") {
					t.Fatalf("%s ends with %s", port.Addr, text)
				}
				return
			}
			clients = append(clients, c)
		}
	}
	fill(s.at(0), early)
	s.leadsTo(nil, g.addShard("two"), g.addShard("three"))
	fill(s.at(1), files)
	fill(s.at(2), files)
	if len(clients) <= early || len(clients) > files-reserved {
		t.Errorf("the front port has taken %d clients, with %d files", len(clients), files)
	}
	g.Crash(t, g.Fleet.Settle(t))
	talk{clients[0], t}.play("INCR counter => 1")
}

func TestReloadForFewerShardsClosesTheOtherPorts(t *testing.T) {
	t.Parallel()
	g := startGrowing(t)
	s := g.front
	s.leadsTo(g.Fleet, g.addShard("two"))
	other := ha.StartStrictCluster(t, ha.Options{}, 1).Shards[0]
	s.reload("", "--sentinels", strings.Join(other.SentinelAddrs(), ","))
	s.leadsTo(other)
	testenv.Eventually(t, testenv.Patience, "the second port refusing", func() bool {
		c, err := testenv.Dial(s.at(1).Addr)
		if err == nil {
			c.Close()
		}
		return err != nil && strings.Contains(err.Error(), syscall.ECONNREFUSED.Error())
	})
}
