package main

import (
	"slices"

	"valkey/testenv/lab"
)

// machine has a disk, a sentinel and a server, which a tie-breaker lacks. A cluster of stock has no sentinels. Or else
// the machine runs applications, with a front port if the subject has those.
type machine struct {
	*lab.Host
	disk                    *lab.Disk
	server, sentinel, front *lab.Service
	// further has the servers of the shards after the first.
	further []*lab.Service
	// archiver is nil without -archive.
	archiver *lab.Service
}

// servers returns one for each shard. The machine must have a server.
func (m *machine) servers() []*lab.Service { return append([]*lab.Service{m.server}, m.further...) }

func (m *machine) services() []*lab.Service {
	all := append([]*lab.Service{m.server, m.sentinel, m.front, m.archiver}, m.further...)
	return slices.DeleteFunc(all, func(s *lab.Service) bool { return s == nil })
}

func (m *machine) start() error { return lab.Each(m.services(), (*lab.Service).Start) }

func (m *machine) kill() {
	for _, s := range m.services() {
		s.Kill()
	}
}

// supervise restarts any service but a server that has ended by itself. A server stays away until the fault is
// over, so that its return cannot be what restores service.
func (m *machine) supervise() error {
	return lab.Each(m.services(), func(s *lab.Service) error {
		if slices.Contains(m.servers(), s) || !s.Wanted() {
			return nil
		}
		return s.Start()
	})
}

func hostsOf(machines ...*machine) (hosts []*lab.Host) {
	for _, m := range machines {
		hosts = append(hosts, m.Host)
	}
	return hosts
}
