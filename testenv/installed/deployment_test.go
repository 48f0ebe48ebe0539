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
	"valkey/testenv/ha"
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
		server := service("server", "6379", s.password)
		server.returnsAtOnce = s.vars.ExactlyOnce
		d.servers = append(d.servers, server)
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
		n.domainName = r.hostOf(p)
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
	if err := testenv.PollEvery(d.t.Context(), limit, pace, d.findRoles); err != nil {
		d.t.Fatalf("the fleet is not whole: %v", err)
	}
}

// findRoles fails unless the fleet is healthy, and every sentinel could take part in a failover.
func (d *deployment) findRoles() error {
	view := ha.Fleet{Options: ha.Options{Strict: true}}
	for i, n := range d.sentinels {
		view.Servers, view.Sentinels = append(view.Servers, d.servers[i].view()), append(view.Sentinels, n.view())
		verdict, tilt := n.ask("sentinel ckquorum mymaster"), n.info("sentinel")["sentinel_tilt"]
		if !strings.HasPrefix(verdict, fmt.Sprintf("OK %d usable", len(d.sentinels))) || tilt != "0" {
			return fmt.Errorf("%s has sentinel_tilt %s, and says %s", n.name, tilt, verdict)
		}
	}
	primary, err := view.Healthy()
	if err != nil {
		return err
	}
	leader, known := view.Leader()
	if !known {
		return errors.New("no sentinel leads")
	}
	d.primary, d.leader = d.servers[slices.Index(view.Servers, primary)], d.sentinels[slices.Index(view.Sentinels, leader)]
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
