package sim

import (
	"slices"
	"time"

	"valkey/sentinel/monitor"
)

// rehearsalTakes is how long the test connection of a failover rehearsal lasts if the server answers.
const rehearsalTakes = 2 * time.Millisecond

// rehearse simulates the test connection that a sentinel makes to a server in a failover rehearsal. Like stock servers,
// the simulated ones do not test links among themselves, so only the network or a server's refusal can make it fail.
func (n *node) rehearse(a monitor.Rehearse) {
	outcome, takes := monitor.Rehearsed{ID: a.ID}, rehearsalTakes
	s, isServer := n.n.endpoints[a.Addr.String()].(*server)
	switch {
	case len(a.Opening) == 0:
	case !isServer || !s.running() || n.n.rejected(n.addr(), s.addr()):
		outcome.Failure = "connection refused"
	case !n.n.both(n.addr(), s.addr()) || s.stopped():
		outcome.Failure, takes = "i/o timeout", connectTimeout
	default:
		for _, command := range slices.Concat(a.Opening, a.Queued) {
			reply := monitor.RehearsalReply{Text: "OK"}
			if s.refused(command[0]) {
				reply.Text = s.refusal
			}
			outcome.Replies = append(outcome.Replies, reply)
		}
	}
	asker := n.mon
	n.World.After(takes, func() {
		n.Do(func() {
			if n.mon == asker { // A process that has started since knows nothing of this connection.
				n.step(outcome)
			}
		})
	})
}
