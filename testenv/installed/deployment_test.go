//go:build dist

package installed

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// deployment is a running fleet, whether the role or the chart has installed it.
type deployment struct {
	t                  *testing.T
	servers, sentinels []*node
	// front is the front port that the applications use.
	front *node
	// primary and leader are the server and the sentinel that led when the fleet was last whole.
	primary, leader *node
}

// roleFrontPort is the front port that valkey_exactly_once gives.
const roleFrontPort = 6400

func (s *site) deployment() *deployment {
	d := &deployment{t: s.t}
	for _, h := range s.hosts {
		service := func(name, port, password string) *node {
			return &node{
				t: s.t, name: name + " " + h.address, container: h.id, ip: h.address, port: port, password: password,
				restart: func() { h.run("systemctl restart valkey-" + name) },
			}
		}
		d.servers = append(d.servers, service("server", "6379", s.password))
		d.sentinels = append(d.sentinels, service("sentinel", "26379", s.sentinelPassword))
		d.front = service("sentinel-front@mymaster", strconv.Itoa(roleFrontPort), s.password)
		s.t.Cleanup(func() { keepLog(s.t, h.address, "exec", h.id, "journalctl", "-o", "short-precise", "-u", "valkey-*") })
	}
	return d
}

func (r release) deployment() *deployment {
	return &deployment{t: r.t, servers: r.nodes("server"), sentinels: r.nodes("sentinel"), front: r.nodes("front")[0]}
}

func (r release) nodes(component string) (nodes []*node) {
	for _, p := range r.podsOf(component) {
		port := strconv.Itoa(p.container().Ports[0].ContainerPort)
		n := &node{t: r.t, name: p.name, container: p.id, ip: p.address, port: port, password: r.password}
		n.restart = func() {
			keepLog(r.t, p.name, "logs", p.id)
			r.kill(p)
			r.restart(p)
			n.container, n.ip = p.id, p.address
		}
		r.t.Cleanup(func() { keepLog(r.t, p.name, "logs", p.id) })
		nodes = append(nodes, n)
	}
	return nodes
}

// awaitWhole waits until nothing is left of an earlier fault, so that the next one is a single fault.
func (d *deployment) awaitWhole() {
	d.t.Helper()
	const limit, pace = 5 * time.Minute, 200 * time.Millisecond // The limit allows for a large full sync.
	obstacle := func() error { return errors.Join(d.findPrimary(), d.findLeader()) }
	if err := testenv.PollEvery(d.t.Context(), limit, pace, obstacle); err != nil {
		d.t.Fatalf("the fleet is not whole: %v", err)
	}
}

// findPrimary fails unless all servers are in the in-sync set of one primary.
func (d *deployment) findPrimary() error {
	d.primary = nil
	for _, n := range d.servers {
		info := n.info("replication")
		members := strings.Split(info["sync_members"], ",")
		switch {
		case len(members) != len(d.servers):
			return fmt.Errorf("%s has the in-sync set %v", n.name, members)
		case info["sync_state"] == "leading" && d.primary == nil:
			d.primary = n
		case info["master_link_status"] != "up":
			return fmt.Errorf("%s follows no primary", n.name)
		}
	}
	if d.primary == nil {
		return errors.New("no server leads")
	}
	return nil
}

var troubleFlag = regexp.MustCompile(`s_down|o_down|disconnected|failover_in_progress`)

// findLeader fails unless all sentinels reach every node, and could fail over.
func (d *deployment) findLeader() error {
	var leaders []*node
	for _, n := range d.sentinels {
		info, verdict := n.info("sentinel"), n.ask("sentinel ckquorum mymaster")
		trouble := troubleFlag.FindString(n.ask("sentinel master mymaster") + n.ask("sentinel replicas mymaster") +
			n.ask("sentinel sentinels mymaster"))
		switch {
		case !strings.HasPrefix(verdict, fmt.Sprintf("OK %d usable", len(d.sentinels))):
			return fmt.Errorf("%s says %s", n.name, verdict)
		case trouble != "":
			return fmt.Errorf("%s sees a node as %s", n.name, trouble)
		case info["sentinel_tilt"] != "0":
			return fmt.Errorf("%s is in TILT", n.name)
		case info["sentinel_raft_role"] == "leader":
			leaders = append(leaders, n)
		}
	}
	if len(leaders) != 1 {
		return fmt.Errorf("%d sentinels lead", len(leaders))
	}
	d.leader = leaders[0]
	return nil
}

func without(nodes []*node, left *node) []*node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool { return n == left })
}

// nextReplica returns the replicas in turn, since one that leaves the in-sync set repeatedly has to stay out longer.
func (d *deployment) nextReplica() *node {
	replica := slices.MinFunc(without(d.servers, d.primary), func(a, b *node) int { return a.struck.Compare(b.struck) })
	replica.struck = time.Now()
	return replica
}

var configEpoch = regexp.MustCompile(`config-epoch (\d+)`)

// epoch returns the primary's config epoch, which every failover raises.
func (d *deployment) epoch() int {
	record := d.leader.ask("sentinel master mymaster")
	match := configEpoch.FindStringSubmatch(record)
	if match == nil {
		d.t.Fatalf("%s answers %s", d.leader.name, record)
	}
	epoch, _ := strconv.Atoi(match[1]) // The pattern admits only digits.
	return epoch
}
