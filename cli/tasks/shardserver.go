package tasks

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"valkey/cli/preflight"
	"valkey/cli/remote"
)

// requirement is something that every server of a shard needs.
type requirement struct {
	lack string
	// remedy says how to meet the requirement in a running fleet.
	remedy string
	isMet  func(*remote.Node) bool
}

// requirements is in the order in which a running fleet has to meet them, because a replica with cluster-enabled does
// not start without min-sync-replicas.
var requirements = []requirement{
	{"a release that has strict clusters", "upgrade with rolling", func(n *remote.Node) bool {
		knows, err := n.Knows("slotmap")
		return knows || err != nil // If the login may not ask, rely on the other checks.
	}},
	{"appendonly yes", "run configure appendonly yes", func(n *remote.Node) bool { return n.Info["aof_enabled"] == "1" }},
	{"min-sync-replicas 1", "run configure min-sync-replicas 1", func(n *remote.Node) bool {
		return n.Info.Int("min_sync_replicas") > 0
	}},
	{"cluster-enabled yes", `run rolling --exec 'ssh {host} "echo cluster-enabled yes >>/etc/valkey/valkey.conf && ` +
		`systemctl restart valkey-server"'`, func(n *remote.Node) bool {
		return n.Info["shard_state"] != "" || n.Info["cluster_enabled"] == "1"
	}},
}

// lacking returns the servers that do not meet the requirement.
func (q requirement) lacking(servers []*remote.Node) []*remote.Node {
	return slices.DeleteFunc(slices.Clone(servers), q.isMet)
}

// checkConvertible fails with a list of all requirements for a shard that the running fleet f does not meet.
func checkConvertible(f *fleet) error {
	var lines strings.Builder
	for _, q := range requirements {
		if lacking := q.lacking(f.servers()); len(lacking) > 0 {
			fmt.Fprintf(&lines, "\n  %s is missing on %s: %s", q.lack, remote.Addresses(lacking), q.remedy)
		}
	}
	if lines.Len() > 0 {
		return fmt.Errorf("%s cannot be a shard yet. In this order:%s", f.name, &lines)
	}
	return nil
}

// checkStartedAsShard fails with a list of all requirements for a shard that the new servers do not meet.
func checkStartedAsShard(servers []*remote.Node) error {
	var lines strings.Builder
	for _, q := range requirements {
		if lacking := q.lacking(servers); len(lacking) > 0 {
			fmt.Fprintf(&lines, "\n  %s is missing on %s", q.lack, remote.Addresses(lacking))
		}
	}
	if lines.Len() > 0 {
		return errors.New("change the servers' files, and start them again:" + lines.String())
	}
	if err := preflight.CheckBusProtocol(servers); err != nil {
		return err
	}
	return remote.Each(servers, func(n *remote.Node) error {
		if n.Info["shard_state"] == "" {
			return fmt.Errorf("%s has started without min-sync-replicas, as a node of an ordinary cluster", n)
		}
		return nil
	})
}

// checkBusPorts tries to connect to each server's cluster bus port. A failure only makes the task ask the operator for
// confirmation, as a firewall may open those ports to the servers alone. So does a bus that lacks TLS.
func checkBusPorts(r *runner, p *plan, servers []*remote.Node) {
	p.caution(preflight.PlainBus(servers))
	var closed []string
	for _, n := range servers {
		address := net.JoinHostPort(n.Target.Host, n.Info["shard_bus_port"])
		conn, err := net.DialTimeout("tcp", address, remote.SuspectMax)
		if err != nil {
			closed = append(closed, address)
			continue
		}
		_ = conn.Close() // Nothing was sent.
	}
	if len(closed) > 0 {
		p.doubt("this machine cannot connect to the cluster bus at %s. All servers have to reach each other there",
			strings.Join(closed, ", "))
		return
	}
	r.ui.Checked("every server has the directives of a shard, and its bus port is open")
}
