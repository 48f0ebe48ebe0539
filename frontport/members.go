package frontport

import (
	"context"
	"net"
	"slices"
	"strings"
	"time"

	"valkey/internal/backoff"
	"valkey/internal/names"
)

// members tracks the servers that may become the primary, so that their names are resolved before a failover needs
// them. The key is a server's host:port, and then "@" and its run id, so that a restart makes a new member.
type members map[string]*member

type member struct {
	learnAt time.Time
	// pause doubles, since a name server may still give a restarted server's former address for a while.
	pause time.Duration
}

// due replaces the members by those listed, and returns the addresses to learn now.
func (m members) due(listed []string, now time.Time) (addresses []string) {
	slices.Sort(listed)
	for key := range m {
		if _, isListed := slices.BinarySearch(listed, key); !isListed {
			delete(m, key)
		}
	}
	for _, key := range listed {
		if m[key] == nil {
			m[key] = &member{pause: learnPauseMin}
		}
		if s := m[key]; !now.Before(s.learnAt) {
			s.learnAt = now.Add(s.pause)
			s.pause = backoff.Next(s.pause, learnPauseMin, learnPauseMax)
			address, _, _ := strings.Cut(key, "@")
			addresses = append(addresses, address)
		}
	}
	return addresses
}

// learnMembers resolves the names of the servers that any sentinel lists, each when it is due.
func (f *follower) learnMembers() {
	var listed []string
	for _, s := range f.sources {
		listed = slices.AppendSeq(listed, strings.FieldsSeq(s.namedServers))
	}
	for _, address := range f.members.due(listed, time.Now()) {
		f.renewTLS()
		f.byName(net.Dialer{}).Learn(address)
	}
}

// byName returns a dialer for servers that connects with d. Any goroutine may call it.
func (f *follower) byName(d net.Dialer) names.Dialer {
	connect := func(ctx context.Context, address string) (net.Conn, error) { return d.DialContext(ctx, "tcp", address) }
	return names.Dialer{Book: &f.names, Connect: connect, TLS: f.tls.Load()}
}
