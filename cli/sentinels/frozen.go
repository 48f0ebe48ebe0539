package sentinels

import (
	"slices"
	"strconv"

	"valkey/cli/client"
	"valkey/frontend/resp"
)

// frozenServers returns the old servers that get no more writes after a cut-over, and still answer reads.
func (g *Group) frozenServers(primary Row) []string {
	frozen, m := []string{}, moveOf(primary)
	if !HasMoved(primary) {
		return frozen
	}
	isOriginCutOff := m.OldServer == "unlinked" || m.OldServer == "writable"
	replicas := m.replicas
	if m.OldServer == "unlinked" {
		info := g.info(rowAt(m.From), "replication")
		if g.servesReads(m.From) {
			frozen = append(frozen, m.From)
		}
		for _, r := range info.Replicas() { // A sentinel that has restarted knows none of them.
			replicas = append(replicas, r.Addr())
		}
	}
	slices.Sort(replicas)
	for _, address := range slices.Compact(replicas) {
		info := g.info(rowAt(address), "replication")
		followsFleet := info["master_host"]+":"+info["master_port"] == primary.Addr()
		isCutOff := info["master_link_status"] != "up" || isOriginCutOff && !followsFleet
		if info["role"] == "slave" && isCutOff && g.servesReads(address) {
			frozen = append(frozen, address)
		}
	}
	return frozen
}

// servesReads tries a read, since CONFIG may be renamed, and replica-serve-stale-data counts only while a link is down.
func (g *Group) servesReads(address string) bool {
	isAnswered := false
	g.askServer(rowAt(address), func(v resp.Value) Row {
		isAnswered = !v.IsError()
		return nil
	}, "DBSIZE")
	return isAnswered
}

func rowAt(address string) Row {
	host, port := client.SplitAddress(address)
	return Row{"ip": host, "port": strconv.Itoa(port)}
}
