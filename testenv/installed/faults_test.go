//go:build dist

package installed

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"valkey/testenv"
)

// faultKinds are named by an action and its target.
var faultKinds = []string{
	"kill-primary", "kill-replica", "kill-leader",
	"freeze-primary", "freeze-replica", "freeze-leader",
	"cut-primary", "cut-replica", "cut-leader",
	"drop-front", "drop-stream", "drop-heartbeats", "drop-leader-primary", "drop-leader-replica", "drop-leader-sentinel",
}

// fault is ready to strike.
type fault struct {
	victim string
	strike func() (lift func())
}

// prepare chooses the victim of a fault in a whole fleet.
func (d *deployment) prepare(kind string, random *rand.Rand) fault {
	action, target, _ := strings.Cut(kind, "-")
	switch action {
	case "kill":
		return kill(d.victim(target))
	case "freeze":
		return freeze(d.victim(target))
	case "cut":
		return cut(d.remoteVictim(target))
	default:
		return d.flow(target, random).drop(directions[random.IntN(len(directions))])
	}
}

func (d *deployment) victim(target string) *node {
	switch target {
	case "primary":
		return d.primary
	case "leader":
		return d.leader
	default:
		return d.nextReplica()
	}
}

// remoteVictim returns a victim that does not share the machine of the applications' front port, as they would fail
// with it. A primary or a leader on that machine hands over first.
func (d *deployment) remoteVictim(target string) *node {
	const attemptsMax = 10
	for range attemptsMax {
		n := d.victim(target)
		switch {
		case n.container != d.front.container:
			return n
		case n == d.primary, n == d.leader:
			n.restart()
			d.awaitWhole()
		}
	}
	d.t.Fatalf("the %s stays beside the front port", target)
	return nil
}

func send(t *testing.T, signal syscall.Signal, pids []int) {
	t.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, signal); err != nil {
			t.Fatal(err)
		}
	}
}

func kill(n *node) fault {
	pids := n.processes()
	return fault{n.name, func() func() {
		send(n.t, syscall.SIGKILL, pids)
		return n.restart
	}}
}

func freeze(n *node) fault {
	pids := n.processes()
	return fault{n.name, func() func() {
		send(n.t, syscall.SIGSTOP, pids)
		return func() { send(n.t, syscall.SIGCONT, pids) }
	}}
}

// cut takes the node's whole machine or pod off the network.
func cut(n *node) fault {
	network := n.namespace()
	return fault{n.name, func() func() { return network.drop([]string{"iif != lo"}, []string{"oif != lo"}) }}
}

// flow is some connections that one node has opened to another.
type flow struct {
	from, to *node
	// sources are their addresses at from.
	sources []string
}

func between(from, to *node) flow { return flow{from, to, from.connectionsTo(to)} }

func (d *deployment) flow(target string, random *rand.Rand) flow {
	switch target {
	case "front":
		return between(d.front, d.primary)
	case "leader-primary":
		return between(d.leader, d.primary)
	case "leader-replica":
		return between(d.leader, d.nextReplica())
	case "leader-sentinel":
		followers := without(d.sentinels, d.leader)
		return between(d.leader, followers[random.IntN(len(followers))])
	default:
		f := between(d.nextReplica(), d.primary)
		streams := d.primary.ask("client list type replica")
		f.sources = slices.DeleteFunc(f.sources, func(source string) bool {
			isStream := strings.Contains(streams, " addr="+source+" ")
			return isStream != (target == "stream")
		})
		return f
	}
}

// direction says which packets of a flow are dropped, as seen from the node that has opened it.
type direction struct {
	arrow          string
	sent, received bool
}

var directions = []direction{{"->", true, false}, {"<-", false, true}, {"<->", true, true}}

// drop discards the flow's packets, as a firewall does that has forgotten it. New connections work. Packets vanish at
// their receiver, since a sender's kernel would notice.
func (f flow) drop(way direction) fault {
	if len(f.sources) == 0 {
		f.from.t.Fatalf("%s has no such connection to %s", f.from.name, f.to.name)
	}
	var sent, received []string
	for _, source := range f.sources {
		ip, port, _ := strings.Cut(source, ":")
		if way.sent {
			sent = append(sent, fmt.Sprintf("ip saddr %s tcp sport %s tcp dport %s", ip, port, f.to.port))
		}
		if way.received {
			received = append(received, fmt.Sprintf("ip saddr %s tcp sport %s tcp dport %s", f.to.ip, f.to.port, port))
		}
	}
	near, far := f.from.namespace(), f.to.namespace()
	return fault{f.from.ip + " " + way.arrow + " " + f.to.ip, func() func() {
		liftFar, liftNear := far.drop(sent, nil), near.drop(received, nil)
		return func() {
			f.awaitClosed(near)
			liftFar()
			liftNear()
		}
	}}
}

// awaitClosed lets a drop last until its victim has given the connections up, in case that is what hurts.
func (f flow) awaitClosed(near namespace) {
	const limit, pace = 5 * time.Second, 200 * time.Millisecond
	allClosed := testenv.Until(func() bool {
		open := strings.Fields(near.run("ss", "-Htn", "state", "established", "dst", f.to.address()))
		return !slices.ContainsFunc(f.sources, func(source string) bool { return slices.Contains(open, source) })
	})
	if testenv.PollEvery(near.t.Context(), limit, pace, allClosed) != nil {
		near.t.Logf("%s has kept a dead connection to %s", f.from.name, f.to.name)
	}
}
