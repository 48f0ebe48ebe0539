package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"valkey/configs"
	"valkey/server/cluster/core"
	"valkey/server/cluster/topology"
)

const busPortOffset = 10000

// ErrBusTLS refuses tls-cluster.
var ErrBusTLS = errors.New("tls-cluster yes is not supported in cluster mode: the cluster bus has no TLS")

func (n *Node) busPort() int64 { return cmp.Or(n.Config.ClusterPort, n.Config.Port+busPortOffset) }

func (n *Node) checkConfig() error {
	switch c := n.Config; {
	case c.TlsCluster:
		return ErrBusTLS
	case n.busPort() > math.MaxUint16:
		return fmt.Errorf("port %d is too high for a cluster bus 10000 above it: use 55535 or less, or set cluster-port",
			c.Port)
	}
	return nil
}

// watchConfig has what a node announces take effect at once. Every tick finds the other changes.
func (n *Node) watchConfig() {
	n.Config.OnChange(func() error { n.configure(); return nil },
		"cluster-announce-ip", "cluster-announce-port", "cluster-announce-tls-port", "cluster-announce-bus-port",
		"cluster-announce-hostname", "cluster-announce-human-nodename", "cluster-announce-client-ipv4",
		"cluster-announce-client-ipv6", "cluster-announce-client-port", "cluster-announce-client-tls-port",
		"availability-zone", "cluster-replica-no-failover", "cluster-require-full-coverage", "cluster-node-timeout",
		"cluster-allow-replica-migration", "cluster-manual-failover-timeout", "cluster-blacklist-ttl",
		"cluster-replica-validity-factor")
}

func (n *Node) configure() {
	if s := n.readSettings(); s != n.settings {
		n.settings = s
		n.step(core.Configured{Settings: s})
	}
}

func (n *Node) readSettings() core.Settings {
	c := n.Config
	bounded := func(v int64) int64 { return min(v, math.MaxInt32) } // so that products do not overflow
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
		NoFailover: c.ClusterReplicaNoFailover, ReplicateByTLS: c.TlsReplication, TrustRefusals: c.ClusterDetectCrashes,
		LogPings:     c.Loglevel == configs.LogDebug,
		NoRandomPing: n.faults.NoRandomPing, NoReconnection: n.faults.NoReconnection,
	}
}
