package tasks

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"valkey/cli/preflight"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
)

// visitorSamples is how often the old server's clients are listed, pollEvery apart. That outlasts the period of the
// front ports' reports, and finds applications that connect for each request.
const visitorSamples = 20

// visitors returns who uses the server n apart from the fleet.
func (m *move) visitors(n *remote.Node) (preflight.Visitors, error) {
	own, err := m.fleet.asked.Repeatable("SENTINEL", "MYID")
	if err != nil {
		return preflight.Visitors{}, err
	}
	ids := []string{own.Str}
	for _, peer := range m.fleet.peerRows {
		ids = append(ids, peer["runid"])
	}
	clients, err := n.OtherClients()
	return preflight.SortVisitors(clients, ids), err
}

// relayed returns the number of connections that front ports hold, by host. The fleet's own hosts are always included,
// since their rehearsals make brief connections.
func (m *move) relayed() map[string]int64 {
	counts := map[string]int64{}
	for _, n := range slices.Concat(m.own, m.dir.sentinels) {
		counts[n.Target.Host] = 0
	}
	for _, port := range frontPortsAt(m.dir.sentinels, m.fleet.name) { // Clients of an unknown one count as direct.
		counts[port.IP] += port.Clients
	}
	return counts
}

// checkUnwatched fails if other sentinels watch the old server. They would undo a change of its role.
func (m *move) checkUnwatched() error {
	v, err := m.visitors(m.old.Node)
	if err != nil || len(v.Sentinels) == 0 {
		return err
	}
	return fmt.Errorf("other sentinels still watch %s (%s), and would promote a second primary: stop and disable them",
		m.old.Target.Address(), preflight.ListHosts(v.Sentinels))
}

// examineOldClients names the old server's clients that bypass the front ports, and stops the plan at those of a front
// port that could not log in to successor.
func (m *move) examineOldClients(successor *remote.Node) {
	users, locksAnonymousOut := preflight.LockedOut(m.old.Node, successor)
	samples := make([]preflight.Sample, visitorSamples)
	lockedOut := map[string]int{} // in how many samples, by host
	for i := range samples {
		v, err := m.visitors(m.old.Node)
		if err != nil {
			return // checkUnwatched reports it.
		}
		samples[i] = preflight.Sample{Clients: v.Clients, Relayed: m.relayed()}
		for host, n := range v.Those(isOfUsers(users)) {
			if others := v.Clients[host] - n; others < samples[i].Relayed[host] {
				lockedOut[host]++
			}
		}
		time.Sleep(pollEvery)
	}
	m.doubtDirectClients(samples)
	for _, host := range slices.Sorted(maps.Keys(lockedOut)) {
		if lockedOut[host] > visitorSamples/2 { // The front ports' counts lag.
			m.stopFor(host, fmt.Sprintf("clients of the front port on %s are the user %s, which cannot be copied to the fleet",
				host, strings.Join(users, ", ")), "create it there")
		}
	}
	if locksAnonymousOut {
		for _, g := range anonymousGaps(frontPortsAt(m.dir.sentinels, m.fleet.name)) {
			m.stopFor(g.host, g.problem, g.remedy)
		}
	}
}

// anonymousGaps names the front ports that have clients without a login.
func anonymousGaps(ports []sentinels.FrontPort) (gaps []moveGap) {
	for _, p := range ports {
		if p.HasAnonymous {
			gaps = append(gaps, moveGap{
				host:    p.IP,
				problem: "clients of the front port at " + p.Address() + " send no password, and would get NOAUTH from the fleet",
				remedy:  "have that application log in, as a user of its own or as default with the fleet's password",
			})
		}
	}
	return gaps
}

func isOfUsers(users []string) func(sentinels.Row) bool {
	return func(c sentinels.Row) bool { return slices.Contains(users, c["user"]) }
}

func (m *move) doubtDirectClients(samples []preflight.Sample) {
	if hosts := preflight.Restless(samples); len(hosts) > 0 {
		m.plan.doubt("cannot tell whether all clients on %s use the front port, since they come and go. There, "+
			"ss -tnp 'dport = :%d' should show no application", strings.Join(hosts, ", "), m.old.Target.Port)
	}
	reads := "Their reads are current only for as long as the old server follows the fleet"
	if !preflight.ReadsOurDumps(m.old.Node) {
		reads = "Their reads will fail too, so readers cannot wait"
	}
	if direct := preflight.Direct(samples); len(direct) > 0 {
		m.plan.doubt("connections still go to the old server without a front port: %s. Their writes will get READONLY, "+
			"unless they ask the fleet's sentinels for the primary. %s", preflight.ListHosts(direct), reads)
	}
}

// examineFleetClients stops the plan at the fleet's clients whose users the old server would lack.
func (m *move) examineFleetClients() {
	users, _ := preflight.LockedOut(m.fleet.primary, m.old.Node) // The sentinels' own login shows a password that differs.
	if len(users) == 0 {
		return
	}
	v, _ := m.visitors(m.fleet.primary) // The plan has a doubt about each of these users anyway.
	for _, user := range users {
		for _, host := range slices.Sorted(maps.Keys(v.Those(isOfUsers([]string{user})))) {
			m.stopFor(host, fmt.Sprintf("clients on %s are the user %s, as which they could not log in to the old server",
				host, user), "create or correct it there")
		}
	}
}

// noteUncarried names the clients of front ports whose connections end at the hand-over.
func (m *move) noteUncarried(ports []sentinels.FrontPort) {
	closing, isAnyKept := map[string]int64{}, false
	for _, p := range ports {
		if p.CarriesMove {
			isAnyKept = true
		} else if p.ID != "" {
			closing[p.Address()] += p.Clients
		}
	}
	if len(closing) > 0 {
		m.plan.note("the clients of these front ports are closed once: %s. Workers may exit on that, so give them "+
			"--keep-sessions, upgrade any front port or sentinel of release 0.8.0 or older, and restart any application "+
			"that has been connected since before move-from was set", preflight.ListHosts(closing))
	}
	if !isAnyKept {
		return
	}
	v, _ := m.visitors(m.fleet.primary) // The last note covers what cannot be listed.
	if hosts := v.Those(func(c sentinels.Row) bool { return strings.Contains(c["flags"], "O") }); len(hosts) > 0 {
		m.plan.note("clients that use MONITOR are closed once: %s", preflight.ListHosts(hosts))
	}
	if hosts := v.Those(func(c sentinels.Row) bool { return c.Int("redir") > 0 }); len(hosts) > 0 {
		m.plan.note("clients that use CLIENT TRACKING with REDIRECT are closed once: %s", preflight.ListHosts(hosts))
	}
	if m.fleet.primary != m.old.Node {
		m.plan.note("subscribers are closed once if they hear keyspace notifications, or need over 400 ms to reach the " +
			"old server, as many with TLS do")
	}
	m.plan.note("not seen from here, and closed once: clients that use CLIENT REPLY, SELECT within MULTI, or a module's " +
		"blocking command")
}
