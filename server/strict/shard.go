package strict

import (
	"errors"

	"valkey/frontend/resp"
	"valkey/server/strict/core"
)

// Standing returns the server's state in strict mode, for a cluster shard. The state is as of the start of the current
// batch of commands or, if the batch included commands from a sentinel, as of the last of those.
func (m *Mode) Standing() core.Standing {
	st := m.rules.Standing(m.data())
	st.Serves = !st.Set.IsZero() && m.verdict == core.Serve
	return st
}

// Synced returns the offset up to which every member of the in-sync set has the replication stream on disk. laggard is
// the address of the member that is furthest behind. A server that is not the primary of an in-sync set returns 0.
func (m *Mode) Synced() (offset int64, laggard string) {
	offset = m.rules.Committed()
	if offset == 0 {
		return 0, ""
	}
	for i, member := range m.history.Record().Members {
		onDisk := int64(0)
		if i == 0 {
			onDisk = max(m.Storage.Appender.Durable(), 0)
		}
		for _, cl := range m.Engine.Repl.Replicas() {
			if cl.Replica.Run == member.Run {
				onDisk = max(onDisk, cl.Replica.AckFileOffset)
			}
		}
		if onDisk <= offset {
			offset, laggard = onDisk, member.Address
		}
	}
	return offset, laggard
}

// forClients turns a reason for not serving into the error that clients get. In a cluster that is CLUSTERDOWN, the only
// error after which cluster clients look for the primary again. This includes a new server that has replaced a shard's
// primary and has no slot map yet.
func (m *Mode) forClients(obstacle error) error {
	isNewNode := m.Config.ClusterEnabled && m.history.RecordText() == ""
	if text, ok := errors.AsType[resp.Error](obstacle); ok && (m.Engine.Clustered() || isNewNode) {
		return errShardDown(text)
	}
	return obstacle
}
