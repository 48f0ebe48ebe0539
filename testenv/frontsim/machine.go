package frontsim

import (
	"net/netip"
	"time"
)

// machine is a host with a kernel. Its processes end when it dies.
type machine struct {
	w    *world
	name string
	ip   netip.Addr
	isUp bool
	// boots tells the sockets of an earlier boot, which the kernel has forgotten.
	boots     int
	lastPort  uint16
	listeners map[uint16]func(*socket)
	// cuts and largeCuts count the faults that drop all packets, or the full-sized ones, on the way to another machine.
	cuts, largeCuts map[*machine]int
	// zone is what host names mean here.
	zone *zone

	servers []*server
	// Each of these is nil if the machine has none.
	sentinel *sentinel
	port     *frontPort
}

// zone is a name server's table.
type zone struct{ hosts map[string]*machine }

// The TCP ports of the services. Further shards have theirs below the first server's, and above the first front port's.
const (
	serverPortNumber   = 6379
	frontPortNumber    = 6400
	sentinelPortNumber = 26379
)

func (w *world) newMachine(name string) *machine {
	m := &machine{
		w: w, name: name, ip: netip.AddrFrom4([4]byte{10, 0, 0, byte(len(w.machines) + 1)}), isUp: true, zone: w.zone,
		listeners: map[uint16]func(*socket){}, cuts: map[*machine]int{}, largeCuts: map[*machine]int{},
	}
	w.machines = append(w.machines, m)
	w.byIP[m.ip.String()] = m
	return m
}

func (m *machine) String() string { return m.name }

// resolve returns the machine that has a name or an IP address, or nil.
func (m *machine) resolve(host string) *machine {
	if named := m.zone.hosts[host]; named != nil {
		return named
	}
	return m.w.byIP[host]
}

// sendsTo reports whether a small packet gets from m to other.
func (m *machine) sendsTo(other *machine) bool { return m.isUp && other.isUp && m.cuts[other] == 0 }

func (m *machine) talksTo(other *machine) bool { return m.sendsTo(other) && other.sendsTo(m) }

func (m *machine) latencyTo(other *machine) time.Duration {
	if m == other {
		return loopbackLatency
	}
	return m.w.shape.latency
}

// die is a power cut: no peer is told.
func (m *machine) die() {
	m.isUp = false
	m.boots++
	for _, s := range m.servers {
		s.kill()
	}
	if m.port != nil {
		m.port.kill()
	}
}

func (m *machine) boot() {
	m.isUp = true
	for _, s := range m.servers {
		s.start()
	}
	if m.port != nil {
		m.port.start()
	}
}
