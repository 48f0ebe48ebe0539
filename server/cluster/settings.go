package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"valkey/configs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/nodesfile"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
	"valkey/server/cluster/wire"
)

const busPortOffset = 10000

// basePort returns the client port from which the default bus port is derived, by adding busPortOffset.
func (n *Node) basePort() int64 {
	if n.Config.TlsCluster {
		return n.Config.TlsPort
	}
	return n.Config.Port
}

func (n *Node) busPort() int64 { return cmp.Or(n.Config.ClusterPort, n.basePort()+busPortOffset) }

func (n *Node) checkConfig() error {
	if n.busPort() > math.MaxUint16 {
		return fmt.Errorf("port %d is too high for a cluster bus 10000 above it: use 55535 or less, or set cluster-port",
			n.basePort())
	}
	return nil
}

var (
	errWasStrict = errors.New("the cluster config file is that of a strict cluster's node, which needs " +
		"min-sync-replicas")
	errWasElecting = errors.New("min-sync-replicas cannot be added to a node of a cluster that elects its primaries: " +
		"back that cluster up, and restore it into a strict one")
)

// checkMode refuses to start a strict cluster's node in an ordinary cluster, or the reverse. The rules of either mode
// would drop the keys that the node acquired in the other.
func checkMode(stored *nodesfile.File, strict bool) error {
	for i := range stored.Nodes {
		line := &stored.Nodes[i]
		if !line.Flags.Has(wire.Myself) {
			continue
		}
		switch wasStrict := slotmap.IsShardID(line.ShardID); {
		case wasStrict && !strict:
			return errWasStrict
		case strict && !wasStrict && (len(stored.Nodes) > 1 || !line.Slots.Empty()):
			return errWasElecting
		}
	}
	return nil
}

// watchConfig makes changes to the cluster's directives take effect at once. Changes to general directives that the
// rules also use, such as appendonly, are picked up at the next tick.
func (n *Node) watchConfig() {
	n.Config.OnChange(func() error { n.Configure(); return nil },
		"cluster-announce-ip", "cluster-announce-port", "cluster-announce-tls-port", "cluster-announce-bus-port",
		"cluster-announce-hostname", "cluster-announce-human-nodename", "cluster-announce-client-ipv4",
		"cluster-announce-client-ipv6", "cluster-announce-client-port", "cluster-announce-client-tls-port",
		"availability-zone", "cluster-replica-no-failover", "cluster-require-full-coverage", "cluster-node-timeout",
		"cluster-allow-replica-migration", "cluster-manual-failover-timeout", "cluster-blacklist-ttl",
		"cluster-replica-validity-factor", "cluster-replica-priority", "cluster-message-gossip-perc",
		"cluster-ping-interval", "cluster-migration-barrier", "cluster-detect-crashes")
}

// Configure passes changed directives to the cluster's state machine (package core). It runs under the engine lock.
func (n *Node) Configure() {
	if s := n.readSettings(); s != n.settings {
		n.settings = s
		n.step(core.Configured{Settings: s})
	}
}

func (n *Node) readSettings() core.Settings {
	c := n.Config
	bounded := func(v int64) int64 { return min(v, math.MaxInt32) } // The cap keeps products of settings from overflowing.
	return core.Settings{
		Endpoint: topology.Endpoint{
			IP:      c.ClusterAnnounceIp,
			TCPPort: int(cmp.Or(c.ClusterAnnouncePort, c.Port)), TLSPort: int(cmp.Or(c.ClusterAnnounceTlsPort, c.TlsPort)),
			BusPort:  int(cmp.Or(c.ClusterAnnounceBusPort, n.listeningPort())),
			Hostname: c.ClusterAnnounceHostname, Zone: c.AvailabilityZone,
			ClientIPv4: c.ClusterAnnounceClientIpv4, ClientIPv6: c.ClusterAnnounceClientIpv6,
			ClientTCPPort: int(c.ClusterAnnounceClientPort), ClientTLSPort: int(c.ClusterAnnounceClientTlsPort),
		},
		Name: c.ClusterAnnounceHumanNodename,

		NodeTimeoutMs: bounded(c.ClusterNodeTimeout), PingIntervalMs: c.ClusterPingInterval,
		ManualTimeoutMs: c.ClusterManualFailoverTimeout, BanMs: bounded(c.ClusterBlacklistTtl) * 1000,
		ReplPingMs: c.ReplPingReplicaPeriod * 1000, ValidityFactor: c.ClusterReplicaValidityFactor,
		GossipPercent: int(c.ClusterMessageGossipPerc), MigrationBarrier: int(c.ClusterMigrationBarrier),

		AllowMigration: c.ClusterAllowReplicaMigration, RequireCoverage: c.ClusterRequireFullCoverage,
		NoFailover:      c.ClusterReplicaNoFailover == configs.NoFailoverYes,
		Pinned:          n.pinned,
		NoEmptyFailover: c.ClusterReplicaNoFailover == configs.NoFailoverIfEmpty,
		Priority:        uint32(c.ClusterReplicaPriority), DetectCrashes: c.ClusterDetectCrashes && n.Shard == nil,
		Strict: n.Shard != nil,

		AppendOnly: c.Appendonly, BusTLS: c.TlsCluster, ReplicateByTLS: c.TlsReplication,
		LogPings:     c.Loglevel == configs.LogDebug,
		NoRandomPing: n.faults.NoRandomPing, NoReconnection: n.faults.NoReconnection,
	}
}
