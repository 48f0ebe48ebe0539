package tasks

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
)

const (
	// frontPortsTryFor is how long after REHEARSE the sentinels know whether the front ports reach the destination of a
	// move. A failure takes two probes, and a front port of release 0.8.0 reports no success.
	frontPortsTryFor = 7 * time.Second
	// frontPortsAskEvery is how often the sentinels are asked meanwhile.
	frontPortsAskEvery = 300 * time.Millisecond
	// At a sentinel with about crowdOfFrontPorts, they report less often, which takes crowdTriesLonger.
	crowdOfFrontPorts = 150
	crowdTriesLonger  = 3 * time.Second
)

// askToRehearse sends SENTINEL REHEARSE to sentinels concurrently, since each may spend seconds waiting on a firewall.
func askToRehearse(all []*remote.Node, name string) (replies [][]sentinels.Row, errs []error) {
	replies, errs = make([][]sentinels.Row, len(all)), make([]error, len(all))
	var asking sync.WaitGroup
	for i, s := range all {
		asking.Go(func() { // The goroutine ends within the node's command timeout.
			reply, err := s.Repeatable("SENTINEL", "REHEARSE", name)
			replies[i], errs[i] = sentinels.Rows(reply), err
		})
	}
	asking.Wait()
	return replies, errs
}

// frontPortsAt returns the front ports that those of the sentinels know which have answered lately.
func frontPortsAt(all []*remote.Node, name string) []sentinels.FrontPort {
	var replies []resp.Value
	for _, s := range all {
		if !s.Suspect {
			reply, _ := s.Repeatable("SENTINEL", "FRONT-PORTS", name) // An older sentinel knows none.
			replies = append(replies, reply)
		}
	}
	return sentinels.FrontPorts(replies...)
}

// triedFrontPorts is like frontPortsAt, but waits for the probes that the REHEARSE at askedAt has caused.
func triedFrontPorts(all []*remote.Node, name string, askedAt time.Time) []sentinels.FrontPort {
	ports := frontPortsAt(all, name)
	end := askedAt.Add(frontPortsTryFor)
	if len(ports) > crowdOfFrontPorts {
		end = end.Add(crowdTriesLonger)
	}
	for !haveReachedSince(ports, askedAt) && time.Now().Before(end) {
		time.Sleep(frontPortsAskEvery)
		ports = frontPortsAt(all, name)
	}
	return ports
}

func haveReachedSince(ports []sentinels.FrontPort, since time.Time) bool {
	return !slices.ContainsFunc(ports, func(p sentinels.FrontPort) bool { return p.ReachedAt.Before(since) })
}

// mayBeUsed reports whether p has had a client, or cannot say so, since it reaches no sentinel.
func mayBeUsed(p sentinels.FrontPort) bool { return p.HasServed || p.ID == "" }

// frontPortGap says why the clients of p would be stranded if one of servers became the primary, or returns "".
func frontPortGap(p sentinels.FrontPort, servers ...*remote.Node) string {
	lost := those(servers, func(n *remote.Node) bool { return slices.Contains(p.Unreached, n.Target.Address()) })
	switch {
	case p.ID == "":
		return fmt.Sprintf("the front port at %s reaches no sentinel", p.Address())
	case len(lost) > 0:
		return fmt.Sprintf("the front port at %s cannot reach %s", p.Address(), remote.Addresses(lost))
	}
	return ""
}

const frontPortRemedy = "see its log, and open the network between them or correct the certificates"

// moveRehearsal is what the sentinels have found on the way to the other side of a move.
type moveRehearsal struct {
	askedAt time.Time
	gaps    []moveGap
	// untried says what the sentinels could not rehearse at all, and why; "" if they could.
	untried string
	// oldServers has the old side's servers that any sentinel knows, other than the primary.
	oldServers []sentinels.Row
	// blind has the sentinels that get no proper answer from an old server, by that server's address.
	blind map[string][]*remote.Node
	// hasOlderSentinel is set if one that answers is of a release that rehearses no move.
	hasOlderSentinel bool
}

// moveGap is a connection that has failed, or would.
type moveGap struct {
	// host is the machine that --skip names for it.
	host, problem, remedy string
	// isLogin is set if a server has refused the login of the fleet's replicas, or their right to sync.
	isLogin bool
}

// rehearse has the sentinels rehearse the move. A gap counts only if a second round finds it too.
func (m *move) rehearse() *moveRehearsal {
	x := m.rehearseOnce()
	if len(x.gaps)+len(x.blind[m.fleet.record["move-from"]]) > 0 && !m.opts.dead {
		time.Sleep(checkAgainAfter)
		x = m.rehearseOnce()
	}
	return x
}

func (m *move) rehearseOnce() *moveRehearsal {
	x := &moveRehearsal{askedAt: time.Now(), untried: m.taskName() + ", since no sentinel of this release answers"}
	x.blind = map[string][]*remote.Node{}
	asked := m.dir.presentSentinels()
	replies, _ := askToRehearse(asked, m.fleet.name) // The health check names a sentinel that does not answer.
	isRehearsed := false
	for i, rows := range replies {
		if len(rows) > 0 && !slices.ContainsFunc(rows, func(row sentinels.Row) bool { return row["check"] == "move" }) {
			x.hasOlderSentinel = true
		}
		for _, row := range rows {
			x.add(asked[i], row)
			if row["check"] == "move" && !isRehearsed {
				x.untried, isRehearsed = row["untried"], row["result"] != "untried"
			}
		}
	}
	return x
}

func (m *move) taskName() string {
	if sentinels.FollowsOld(m.fleet.record) {
		return "cut-over"
	}
	return "go-back"
}

func (x *moveRehearsal) add(s *remote.Node, row sentinels.Row) {
	if row["check"] == "old-server" {
		x.oldServers = append(x.oldServers, row)
		if row["role"] == "unknown" {
			x.blind[row["target"]] = append(x.blind[row["target"]], s)
		}
	}
	if client.Code(row["code"]) != client.MoveRehearsal && (row["check"] != "hand-over" || row["result"] != "failed") {
		return
	}
	g := moveGap{host: s.Target.Host, problem: s.String() + ": " + row["problem"], remedy: row["remedy"]}
	if row["check"] == "follow" {
		cause := client.Code(row["cause"])
		g.host, _ = client.SplitAddress(row["server"])
		g.problem, g.isLogin = row["problem"], cause == client.PrimaryauthWrong || cause == client.ReplicationDenied
	}
	if !slices.ContainsFunc(x.gaps, func(o moveGap) bool { return o.problem == g.problem }) {
		x.gaps = append(x.gaps, g)
	}
}

// skips reports whether --skip names a host.
func (s *settings) skips(host string) bool {
	return slices.Contains(strings.FieldsFunc(s.skip, func(c rune) bool { return c == ',' || c == ' ' }), host)
}

// unlessSkipped returns a trouble of the machine host as an error, or nil if the operator accepts that machine's.
func (m *move) unlessSkipped(host, problem, remedy string) error {
	if m.opts.skips(host) {
		return nil
	}
	return fmt.Errorf("%s: %s. To go on all the same, add --skip %s", problem, remedy, host)
}

// stopFor makes a trouble of the machine host an obstacle, or a note if it is skipped.
func (m *move) stopFor(host, problem, remedy string) {
	err := m.unlessSkipped(host, problem, remedy)
	if err == nil {
		m.plan.note("%s, which --skip accepts", problem)
	}
	m.plan.require(err)
}

// includeRehearsal stops the plan at the gaps of x, and at each front port that does not reach the new primary.
func (m *move) includeRehearsal(x *moveRehearsal, primary *remote.Node) {
	for _, g := range x.gaps {
		m.stopFor(g.host, g.problem, g.remedy)
	}
	if x.untried != "" {
		m.plan.note("not tried: the connections of the fleet and the front ports for %s", x.untried)
	}
	ports := triedFrontPorts(m.dir.presentSentinels(), m.fleet.name, x.askedAt)
	areFine := len(x.gaps) == 0 && x.untried == ""
	for _, p := range ports {
		problem, later := frontPortGap(p, primary), frontPortGap(p, m.own...)
		areFine = areFine && problem == ""
		switch {
		case problem != "" && mayBeUsed(p):
			m.stopFor(p.IP, problem+", so its application would be stranded", frontPortRemedy)
		case problem != "":
			m.plan.doubt("%s. No client of it is known, but any would be stranded: %s", problem, frontPortRemedy)
		case later != "" && primary != m.old.Node:
			m.plan.doubt("%s, so it could not follow a failover: %s", later, frontPortRemedy)
		}
	}
	if areFine {
		m.ui.Checked("the fleet's servers and sentinels connect and log in to %s", primary.Target.Address())
	}
	switch count := report.Count(len(ports), "front port"); {
	case !areFine || len(ports) == 0:
	case haveReachedSince(ports, x.askedAt):
		m.ui.Checked("%s connected there", count)
	default:
		m.plan.note("%s reported no failure to connect there, but not each a success. One of release 0.8.0 never does", count)
	}
	if primary.Target.TLS && len(ports) > 0 {
		m.plan.note("not tried: whether applications trust the certificate of %s, where a front port passes TLS "+
			"through, and the way from a front port of release 0.8.0 or older that has no certificate",
			primary.Target.Address())
	}
	m.noteUncarried(ports)
}

// checkFrontPorts repeats the look at the front ports just before the hand-over, since the comparison may have taken
// minutes.
func (m *move) checkFrontPorts(primary *remote.Node) (err error) {
	for _, p := range frontPortsAt(m.dir.presentSentinels(), m.fleet.name) {
		if problem := frontPortGap(p, primary); problem != "" && mayBeUsed(p) {
			err = cmp.Or(err, m.unlessSkipped(p.IP, problem, frontPortRemedy))
		}
	}
	return err
}
