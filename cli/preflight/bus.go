package preflight

import (
	"fmt"

	"valkey/cli/remote"
)

const busRemedy = "Put tls-cluster yes into the files of new servers. For those that the sentinels watch, run " +
	"configure tls-cluster yes, and restart them with rolling. The bus port is then 10000 above tls-port, unless " +
	"cluster-port is set"

// CheckBusProtocol fails if only some of the servers use TLS on the cluster bus.
func CheckBusProtocol(servers []*remote.Node) error {
	with := map[string][]*remote.Node{}
	for _, n := range servers {
		value, _, _ := n.Directive("tls-cluster") // PlainBus reports a server that does not tell.
		with[value] = append(with[value], n)
	}
	if with["yes"] == nil || with["no"] == nil {
		return nil
	}
	return fmt.Errorf("tls-cluster is yes on %s and no on %s, so they cannot meet on the cluster bus. %s",
		remote.Addresses(with["yes"]), remote.Addresses(with["no"]), busRemedy)
}

// PlainBus names the servers that use TLS, but not on the cluster bus. If they also replicate and serve clients without
// TLS, their network is trusted, and the operator is not asked.
func PlainBus(servers []*remote.Node) (f Findings) {
	var plain, unknown []*remote.Node
	add := f.note
	for _, n := range servers {
		c, err := n.Record("CONFIG", "GET", "port", "tls-port", "tls-replication", "tls-cluster")
		switch {
		case err != nil:
			unknown = append(unknown, n)
		case c["tls-cluster"] == "no" && c.Int("tls-port") != 0:
			plain = append(plain, n)
			if c["tls-replication"] == "yes" || c.Int("port") == 0 {
				add = f.doubt
			}
		}
	}
	if plain != nil {
		add("TLS is set up on %s, but not for the cluster bus, which has no password and carries the messages of "+
			"PUBLISH. %s", remote.Addresses(plain), busRemedy)
	}
	if unknown != nil {
		f.note("CONFIG GET fails on %s. If you use TLS, make sure that tls-cluster is yes", remote.Addresses(unknown))
	}
	return f
}
