package tasks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/retry"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
	"valkey/internal/slot"
)

// routeCheck acts as a client of a strict cluster: it takes the slots from each server, and follows them. It judges by
// which process answers, and not by what the nodes say of each other.
type routeCheck struct {
	dir     *directory
	cluster *strictCluster
	// running has the servers that answer at the sentinels' addresses, by node ID.
	running map[string]*remote.Node
	// answered lists those servers in the order of the shards.
	answered []*remote.Node
	// followed has the outcome of each route, so that it is tried once however many servers name it.
	followed map[route]error
	// failedBefore is the first try's followed. A route that fails again keeps that error, since the text of an error may
	// differ from try to try.
	failedBefore map[route]error

	// gaps lists the servers that have each problem.
	gaps    map[string][]*remote.Node
	untried []string
}

// route is a node in the reply to CLUSTER SLOTS.
type route struct {
	host, port, nodeID string
	isPrimary          bool
}

// checkRoutes prints what a client of the cluster id would meet, and reports whether that includes a gap. Only a gap
// that lasts for briefTrouble counts, since the nodes need a moment to learn of a slot move or a failover.
// servers are those that have answered.
func checkRoutes(ctx context.Context, r *runner, id string) (servers []*remote.Node, hasGaps bool) {
	began := time.Now()
	c := followRoutes(r.dir, id, nil)
	for tries := 1; len(c.gaps) > 0 && ctx.Err() == nil && (tries == 1 || time.Since(began) < briefTrouble); tries++ {
		time.Sleep(checkAgainAfter)
		again := followRoutes(r.dir, id, c.followed)
		maps.DeleteFunc(c.gaps, func(problem string, _ []*remote.Node) bool { return again.gaps[problem] == nil })
	}
	r.ui.Say("")
	for _, problem := range slices.Sorted(maps.Keys(c.gaps)) {
		r.ui.Say("Gap: clients of %s %s", remote.Addresses(c.gaps[problem]), problem)
	}
	switch {
	case len(c.gaps) > 0:
		r.ui.Say("  Remedy: close any other gaps first; then check the bus ports and the cluster-announce-* directives")
	case len(c.untried) == 0:
		r.ui.Say("Cluster clients reach every slot from each of the %s.", report.Count(len(c.running), "server"))
	}
	if len(c.untried) > 0 {
		r.ui.Say("Not tried for cluster clients: %s", c.untried[0])
	}
	return c.answered, len(c.gaps) > 0
}

func followRoutes(d *directory, id string, failedBefore map[route]error) *routeCheck {
	c := &routeCheck{
		dir: d, running: map[string]*remote.Node{}, followed: map[route]error{}, gaps: map[string][]*remote.Node{},
		failedBefore: failedBefore,
	}
	var err error
	if c.cluster, err = clusterByID(d, id); err != nil {
		c.untried = append(c.untried, err.Error())
		return c
	}
	for _, s := range c.cluster.shards {
		for _, n := range s.servers() {
			if c.identify(n) {
				c.answered = append(c.answered, n)
			}
		}
	}
	for _, n := range c.answered {
		c.followFrom(n)
	}
	return c
}

func (c *routeCheck) addGap(n *remote.Node, format string, args ...any) {
	if problem := fmt.Sprintf(format, args...); !slices.Contains(c.gaps[problem], n) {
		c.gaps[problem] = append(c.gaps[problem], n)
	}
}

// addFailure records that n has not answered a client's question. A server that this machine cannot reach, or may not
// ask, proves nothing: the rehearsal has judged whether it is up.
func (c *routeCheck) addFailure(n *remote.Node, err error) {
	if refusal := remote.Refusal(err); refusal != "" && !isForbidden(err) {
		c.addGap(n, "get no slots: %s", refusal)
	} else {
		c.untried = append(c.untried, err.Error())
	}
}

// isForbidden reports whether err is about the task's login, or about a command that has been renamed.
func isForbidden(err error) bool {
	refusal := remote.Refusal(err)
	return retry.IsFinal(err) || client.Code("NOPERM").In(refusal) || client.UnknownCommand.In(refusal)
}

// identify adds n to c.running, and reports whether it answers as a node.
func (c *routeCheck) identify(n *remote.Node) bool {
	id, err := n.Repeatable("CLUSTER", "MYID")
	if err == nil {
		err = n.Refresh()
	}
	if err != nil {
		c.addFailure(n, err)
		return false
	}
	if twin := c.running[id.Str]; twin == nil {
		c.running[id.Str] = n
	} else if !isSameProcess(twin, n) {
		c.addGap(n, "cannot tell it from %s, whose node ID it has: restart the copy without its nodes.conf", twin)
	}
	return true
}

func isSameProcess(a, b *remote.Node) bool { return a.Info["run_id"] == b.Info["run_id"] }

// followFrom follows all routes in the CLUSTER SLOTS of seed.
func (c *routeCheck) followFrom(seed *remote.Node) {
	v, err := seed.Repeatable("CLUSTER", "SLOTS")
	if err != nil {
		c.addFailure(seed, err)
		return
	}
	var routed slot.Set
	for _, entry := range v.Elems {
		span, routes := parseRoutes(entry, seed)
		for _, to := range routes {
			if err := c.follow(to, span); err != nil {
				c.addGap(seed, "are sent to %v", err)
			} else if to.isPrimary {
				c.checkOwner(seed, to, span)
			}
		}
		if len(routes) > 0 {
			routed.Join(slot.SetOf(span))
		}
	}
	if lost := slot.Every().Without(&routed); !lost.Empty() {
		c.addGap(seed, "find no server for %s", describeSlots(lost))
	}
}

// parseRoutes reads an entry of seed's CLUSTER SLOTS. A malformed one has no routes.
func parseRoutes(entry resp.Value, seed *remote.Node) (span slot.Range, routes []route) {
	const first, last, nodes = 0, 1, 2 // column indexes
	f := entry.Elems
	if len(f) <= nodes || f[first].Int < 0 || f[first].Int > f[last].Int || f[last].Int >= slot.Count {
		return span, nil
	}
	for i, node := range f[nodes:] {
		const host, port, id = 0, 1, 2
		if e := node.Elems; len(e) > id {
			routes = append(routes, route{
				host: cmp.Or(e[host].Str, seed.Target.Host), port: strconv.FormatInt(e[port].Int, 10), nodeID: e[id].Str,
				isPrimary: i == 0,
			})
		}
	}
	return slot.Range{First: int(f[first].Int), Last: int(f[last].Int)}, routes
}

// follow fails unless the node of a route answers at its address, and as a primary serves the first of slots. A
// replica's address counts too, since clients get it after a failover.
func (c *routeCheck) follow(to route, slots slot.Range) error {
	meant := c.running[to.nodeID]
	if outcome, tried := c.followed[to]; tried || meant == nil {
		return outcome
	}
	n := c.dir.server(sentinels.Row{"ip": to.host, "port": to.port})
	err := n.Refresh()
	switch {
	case err != nil && remote.Refusal(err) == "" && !retry.IsFinal(err) && announcesOtherHost(meant, to.host):
		c.untried = append(c.untried, fmt.Sprintf("the address that %s announces: %v", meant, err))
		err = nil
	case err != nil:
	case !isSameProcess(n, meant):
		err = fmt.Errorf("%s, which is not %s", n, meant)
	case to.isPrimary:
		key := probeKeyIn(slot.SetOf(slot.Range{First: slots.First, Last: slots.First}))
		// A login without the right to read has still found the process, which checkOwner judges.
		if _, refused := n.Repeatable("EXISTS", key); refused != nil && !isForbidden(refused) {
			err = fmt.Errorf("%s for slot %d: %w", n.Target.Address(), slots.First, refused)
		}
	}
	if err != nil {
		err = cmp.Or(c.failedBefore[to], err)
	}
	c.followed[to] = err
	return err
}

// announcesOtherHost reports whether n is configured to give clients host in place of the one that the task uses. Such
// an address may work only on the clients' network.
func announcesOtherHost(n *remote.Node, host string) bool {
	announced, _ := n.Record("CONFIG", "GET", "cluster-announce-*") // Without an answer, the route counts as broken.
	return host != n.Target.Host && slices.Contains(slices.Collect(maps.Values(announced)), host)
}

// checkOwner compares a route to a primary with the sentinels' primaries and their slot maps.
func (c *routeCheck) checkOwner(seed *remote.Node, to route, span slot.Range) {
	named, slots := c.running[to.nodeID], slot.SetOf(span)
	for _, s := range c.cluster.shards {
		if s.checkServes() != nil || named != nil && isSameProcess(named, s.primary) {
			continue
		}
		if misled := commonSlots(slots, s.owned()); !misled.Empty() {
			c.addGap(seed, "are sent to %s for %s, which %s serves", net.JoinHostPort(to.host, to.port),
				describeSlots(misled), s.primary)
		}
	}
	switch address := net.JoinHostPort(to.host, to.port); {
	case named != nil:
	case len(c.cluster.unread) == 0 && !c.cluster.ownedSlots().Meets(slots):
		c.addGap(seed, "are sent to %s for %s, which no shard of these sentinels owns", address, describeSlots(slots))
	default:
		c.untried = append(c.untried, address+" is not among the servers that answer")
	}
}
