//go:build dist

package installed

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"time"

	"valkey/testenv"
	"valkey/testenv/lab"
)

// faultKinds are named by an action and its target. The primary's come first, so that the shortest trial has them.
var faultKinds = []string{
	"kill-primary", "freeze-primary", "cut-primary",
	"kill-replica", "freeze-replica", "cut-replica",
	"kill-leader", "freeze-leader", "cut-leader",
	"drop-front", "drop-stream", "drop-heartbeats", "drop-leader-primary", "drop-leader-replica", "drop-leader-sentinel",
}

// fault is ready to strike.
type fault struct {
	victim string
	strike func() (lab.Repair, error)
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

func kill(n *node) fault {
	pid := n.process()
	restart := lab.Repair(func() error {
		if !n.returnsAtOnce {
			n.restart()
		}
		return nil
	})
	return fault{n.name, func() (lab.Repair, error) { return restart, syscall.Kill(pid, syscall.SIGKILL) }}
}

func freeze(n *node) fault {
	pid := n.process()
	return fault{n.name, func() (lab.Repair, error) { return lab.Freeze(pid) }}
}

// cut takes the node's whole machine or pod off the network.
func cut(n *node) fault {
	h := n.host()
	return fault{n.name, func() (lab.Repair, error) { return func() error { return lab.Heal(h) }, h.Unplug() }}
}

// flow is some connections that one node has opened to another.
type flow struct {
	from, to *node
	// sockets are their ends at from.
	sockets []lab.Socket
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
		f.sockets = slices.DeleteFunc(f.sockets, func(s lab.Socket) bool {
			isStream := strings.Contains(streams, " addr="+s.Local.String()+" ")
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

func (f flow) drop(way direction) fault {
	near, far := f.from.host(), f.to.host()
	if f.from.container == f.to.container {
		far = near // A namespace has one set of filters.
	}
	return fault{f.from.ip + " " + way.arrow + " " + f.to.ip, func() (repair lab.Repair, err error) {
		if way.sent {
			err = far.DropFlows(lab.Reversed(f.sockets))
		}
		if way.received {
			err = errors.Join(err, near.DropFlows(f.sockets))
		}
		return func() error {
			f.awaitClosed(near)
			return errors.Join(lab.Heal(near), lab.Heal(far))
		}, err
	}}
}

// awaitClosed lets a drop last until its victim has given the connections up, in case that is what hurts.
func (f flow) awaitClosed(near *lab.Host) {
	const limit, pace = 5 * time.Second, 200 * time.Millisecond
	isDropped := func(s lab.Socket) bool {
		return slices.ContainsFunc(f.sockets, func(dropped lab.Socket) bool { return dropped.Local == s.Local })
	}
	allClosed := testenv.Until(func() bool {
		open, err := near.Connections()
		noError(f.from.t, err)
		return !slices.ContainsFunc(open, isDropped)
	})
	if testenv.PollEvery(f.from.t.Context(), limit, pace, allClosed) != nil {
		f.from.t.Logf("%s has kept a dead connection to %s", f.from.name, f.to.name)
	}
}
