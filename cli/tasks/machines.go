package tasks

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/report"
	"valkey/cli/sentinels"
	"valkey/internal/hosts"
)

// machine is a host with servers, sentinels or both.
type machine struct {
	host string
	// aliases holds all known host names and IP addresses of the machine.
	aliases []string
	servers []*remote.Node
	// sentinels holds the addresses of the machine's sentinels.
	sentinels []string
}

func (m *machine) String() string {
	var parts []string
	if len(m.servers) > 0 {
		parts = append(parts, report.Count(len(m.servers), "server"))
	}
	if len(m.sentinels) > 0 {
		parts = append(parts, report.Count(len(m.sentinels), "sentinel"))
	}
	return m.host + " (" + strings.Join(parts, ", ") + ")"
}

func (m *machine) holds(server *remote.Node) bool {
	return slices.Contains(m.aliases, server.Target.Host) || slices.Contains(m.aliases, server.Target.Address())
}

// machines lists machines in the order in which they were discovered.
type machines []*machine

func (all machines) hold(server *remote.Node) bool {
	return slices.ContainsFunc(all, func(m *machine) bool { return m.holds(server) })
}

// at returns the machine for host, adding it if it is new. It matches by resolved addresses, since a server and a
// sentinel may use different names for one machine.
func (all *machines) at(ctx context.Context, host string) (*machine, error) {
	// Validate the name: it came over the network, and may reach a remote shell or be parsed as an option.
	if !hosts.IsHost(host, true) || host[0] == '-' {
		return nil, fmt.Errorf("the sentinels name a host %q, which is no host name or address", host)
	}
	ctx, cancel := context.WithTimeout(ctx, remote.AnswerMax)
	defer cancel()
	aliases, _ := net.DefaultResolver.LookupHost(ctx, host) // The operator's command may resolve a name that we cannot.
	aliases = append(aliases, host)
	for _, m := range *all {
		if slices.ContainsFunc(aliases, func(a string) bool { return slices.Contains(m.aliases, a) }) {
			m.aliases = append(m.aliases, aliases...)
			return m, nil
		}
	}
	m := &machine{host: host, aliases: aliases}
	*all = append(*all, m)
	return m, nil
}

// add records the servers and sentinels of f under their machines.
func (all *machines) add(ctx context.Context, f *fleet, listed []*remote.Node) error {
	for _, n := range f.servers() {
		m, err := all.at(ctx, n.Target.Host)
		if err != nil {
			return err
		}
		m.servers = append(m.servers, n)
	}
	if len(listed) == 0 {
		return nil
	}
	watchers := []string{announced(f.asked, f.name, listed)}
	for _, peer := range f.peerRows {
		watchers = append(watchers, peer.Addr())
	}
	slices.Sort(watchers)
	for _, address := range watchers {
		host, _ := client.SplitAddress(address)
		m, err := all.at(ctx, host)
		if err != nil {
			return err
		}
		if !slices.Contains(m.sentinels, address) {
			m.sentinels = append(m.sentinels, address)
		}
	}
	return nil
}

// announced returns the address under which the other sentinels know s. The command line may use another, such as
// localhost.
func announced(s *remote.Node, name string, listed []*remote.Node) string {
	if status, _ := s.Record("SENTINEL", "QUORUM", "STATUS"); status["address"] != "" {
		return status["address"]
	}
	// Valkey's sentinels have no group, and do not report their own address. Look for s among the peers of the other
	// listed sentinels.
	id, _ := s.Repeatable("SENTINEL", "MYID")
	for _, other := range listed {
		v, _ := viewOf(other, name)
		if i := slices.IndexFunc(v.peerRows, func(peer sentinels.Row) bool { return peer["runid"] == id.Str }); i >= 0 {
			return v.peerRows[i].Addr()
		}
	}
	return s.Target.Address()
}

// withHostAsArgument replaces each {host} in a shell command with $1, quoted to suit the surrounding quotes. The shell
// thus never parses the host name as code.
func withHostAsArgument(command string) string {
	var b strings.Builder
	quote := byte(0)
	for i := 0; i < len(command); i++ {
		if strings.HasPrefix(command[i:], hostMark) {
			b.WriteString(map[byte]string{0: `"${1}"`, '"': `${1}`, '\'': `'"${1}"'`}[quote])
			i += len(hostMark) - 1
			continue
		}
		c := command[i]
		b.WriteByte(c)
		switch {
		case c == '\\' && quote != '\'' && i+1 < len(command):
			i++
			b.WriteByte(command[i])
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		}
	}
	return b.String()
}

const (
	hostMark = "{host}"
	portMark = "{port}"
)
