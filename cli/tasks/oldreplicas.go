package tasks

import (
	"fmt"
	"slices"

	"valkey/cli/remote"
)

// oldReplicasMax limits the search for the old server's replicas.
const oldReplicasMax = 64

// oldReplicas are the servers that follow the old server, directly or not, and are not the fleet's.
type oldReplicas struct {
	usable []*remote.Node
	// failures has an error for each of the others, which names it.
	failures []error
}

// findOldReplicas asks the old server and then each replica that it finds, so they have a fresh Info.
func (m *move) findOldReplicas() (found oldReplicas) {
	seen := slices.Concat(m.own, m.dir.absent, []*remote.Node{m.old.Node})
	if err := m.old.Refresh(); err != nil {
		return oldReplicas{failures: []error{err}}
	}
	for queue := []*remote.Node{m.old.Node}; len(queue) > 0 && len(seen) < oldReplicasMax; queue = queue[1:] {
		for _, row := range queue[0].Info.Replicas() {
			n := m.dir.server(row)
			if row.Int("port") == 0 || slices.Contains(seen, n) {
				continue
			}
			seen = append(seen, n)
			switch err := n.Refresh(); {
			case err != nil:
				found.failures = append(found.failures, err)
			case slices.ContainsFunc(m.own, func(own *remote.Node) bool { return isSameProcess(own, n) }):
			case !isCopyOf(n, queue[0]): // Behind a published port, the address may be that of another server.
				found.failures = append(found.failures, fmt.Errorf("%s is not the replica that is listed there", n))
			default:
				found.usable, queue = append(found.usable, n), append(queue, n)
			}
		}
	}
	return found
}

// isCopyOf reports whether n is a replica with the history of parent, or is about to get that.
func isCopyOf(n, parent *remote.Node) bool {
	id := n.Info["master_replid"]
	hasHistory := id == parent.Info["master_replid"] || id == parent.Info["master_replid2"]
	return n.Info["role"] == "slave" && !isSameProcess(n, parent) &&
		(hasHistory || n.Info["master_host"] == parent.Target.Host && n.Info.Int("master_port") == int64(parent.Target.Port))
}
