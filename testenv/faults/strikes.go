package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/lab"
)

// slowFsync is within the half of the recovery time after which a disk counts as hung.
const slowFsync = 600 * time.Millisecond

// target is a place in a running site.
type target struct {
	site      *site
	machines  []*machine
	processes []*lab.Service
	// peer is the other end of a fault between two machines.
	peer *machine
}

// target counts on the roles that [site.start] has given out, and follows the primary from one strike to the next.
func (s *site) target(p place) target {
	at := int(s.primaryAt.Load())
	data := s.dataMachines()
	turned := slices.Concat(data[at:], data[:at], s.fleet[len(data):])
	first, second, third := turned[0], turned[1], turned[2]
	if p == pairLeader && s.isPair() { // The third machine has no replica for the leader to share.
		return target{s, []*machine{second}, []*lab.Service{second.sentinel}, first}
	}
	return map[place]target{
		primary:     {s, []*machine{first}, []*lab.Service{first.server}, second},
		replica:     {s, []*machine{second}, []*lab.Service{second.server}, third},
		leader:      {s, []*machine{third}, []*lab.Service{third.sentinel}, first},
		application: {s, []*machine{s.application}, s.application.services(), first},
		allServers:  {s, s.fleet, []*lab.Service{first.server, second.server, third.server}, nil},
	}[p.ofThree()]
}

// sparedSentinel returns a sentinel whose machine the fault spares, if there is one.
func (s *site) sparedSentinel() *ha.Node {
	struck := s.target(s.cell.place).machines
	spared := slices.IndexFunc(s.fleet, func(m *machine) bool { return !slices.Contains(struck, m) })
	return s.view.Sentinels[max(spared, 0)]
}

// together strikes all victims at once. Like every strike of this file, it returns a repair even with an error.
func together[T any](victims []T, strike func(T) (lab.Repair, error)) (lab.Repair, error) {
	var mu sync.Mutex
	var repairs []lab.Repair
	err := lab.Each(victims, func(victim T) error {
		repair, err := strike(victim)
		mu.Lock()
		defer mu.Unlock()
		if repair != nil {
			repairs = append(repairs, repair)
		}
		return err
	})
	return func() error { return lab.Each(repairs, func(repair lab.Repair) error { return repair() }) }, err
}

func onProcesses(strike func(pid int) (lab.Repair, error)) func(target) (lab.Repair, error) {
	return func(t target) (lab.Repair, error) {
		return together(t.processes, func(s *lab.Service) (lab.Repair, error) { return strike(s.PID()) })
	}
}

func kill(t target) (lab.Repair, error) {
	return together(t.processes, func(s *lab.Service) (lab.Repair, error) {
		s.Kill()
		return s.Start, nil
	})
}

// occupy makes a server run one command for as long as the fault lasts. Unlike a frozen one, it still sends heartbeats.
func occupy(t target) (lab.Repair, error) {
	server, length := t.site.view.Servers[slices.Index(t.site.fleet, t.machines[0])], t.site.cell.length
	done := make(chan error, 1)
	go func() { // The repair waits for its end.
		_, err := ha.Ask(server, length+askMax, "DEBUG", "SLEEP", fmt.Sprint(length.Seconds()))
		done <- err
	}()
	return func() error { return <-done }, nil
}

// amidSlowReads keeps the primary busy for a part of every second, from just before a fault until its repair.
func amidSlowReads(strike func(target) (lab.Repair, error)) func(target) (lab.Repair, error) {
	const read, between = 300 * time.Millisecond, 700 * time.Millisecond
	return func(t target) (lab.Repair, error) {
		server := t.site.view.Servers[t.site.primaryAt.Load()]
		slowRead := func() error {
			_, err := ha.Ask(server, askMax, "DEBUG", "SLEEP", fmt.Sprint(read.Seconds()))
			return err
		}
		if err := slowRead(); err != nil {
			return func() error { return nil }, err
		}
		ctx, stop := context.WithCancel(context.Background())
		done := make(chan error, 1)
		go func() {
			var err error
			for err == nil && testenv.Pause(ctx, between) == nil {
				err = slowRead()
			}
			done <- err
		}()
		repair, err := strike(t)
		return func() error {
			stop()
			return errors.Join(repair(), <-done)
		}, err
	}
}

func onMachines(strike func(*machine) (lab.Repair, error)) func(target) (lab.Repair, error) {
	return func(t target) (lab.Repair, error) { return together(t.machines, strike) }
}

func fillDisk(m *machine) (lab.Repair, error) { return m.disk.Free, m.disk.Fill() }
func hangDisk(m *machine) (lab.Repair, error) { return m.disk.Hang() }

// failDisk is repaired by a reboot, without which a file system does not recover from errors.
func failDisk(m *machine) (lab.Repair, error) {
	return func() error {
		m.kill()
		return errors.Join(m.disk.Remount(), m.start())
	}, m.disk.Fail()
}

func slowDisk(m *machine) (lab.Repair, error) {
	return together(m.services(), func(s *lab.Service) (lab.Repair, error) {
		return func() error { return s.DelayFsyncs(0) }, s.DelayFsyncs(slowFsync)
	})
}

// cutPower takes the network first, so that no peer sees the connections close.
func cutPower(t target) (lab.Repair, error) {
	reconnect, err := onLinks(lab.Partition)(t)
	err = errors.Join(err, lab.Each(t.machines, func(m *machine) error {
		m.kill()
		return errors.Join(m.disk.CutPower(), m.ForgetConnections(), m.disk.Remount())
	}))
	return func() error { return errors.Join(reconnect(), lab.Each(t.machines, (*machine).start)) }, err
}

// filter drops packets on their way between hosts.
type filter func(from, to []*lab.Host) error

func inbound(f filter) filter { return func(from, to []*lab.Host) error { return f(to, from) } }

func dropOneInFive(from, to []*lab.Host) error { return lab.DropShare(from, to, 20) }

// onLinks filters what each struck machine sends to all other hosts.
func onLinks(f filter) func(target) (lab.Repair, error) {
	return func(t target) (lab.Repair, error) { return t.site.bridge.Heal, f(hostsOf(t.machines...), t.site.hosts) }
}

// withinFleet filters only what the struck machine sends to the fleet's other machines, so that clients still reach it.
func withinFleet(f filter) func(target) (lab.Repair, error) {
	return func(t target) (lab.Repair, error) {
		return t.site.bridge.Heal, f(hostsOf(t.machines...), hostsOf(t.site.fleet...))
	}
}

func cutFromPeer(t target) (lab.Repair, error) {
	return t.site.bridge.Heal, lab.Partition(hostsOf(t.machines...), hostsOf(t.peer))
}

func dropFlows(t target) (lab.Repair, error) {
	victim := t.machines[0]
	flows, err := victim.Connections()
	flows = slices.DeleteFunc(flows, func(s lab.Socket) bool { return s.Peer.Addr() != t.peer.IP })
	return t.site.bridge.Heal, errors.Join(err, victim.DropFlows(flows), t.peer.DropFlows(lab.Reversed(flows)))
}

func silenceNameServers(t target) (lab.Repair, error) {
	return t.site.bridge.Heal, lab.Drop(t.site.names, hostsOf(t.machines...))
}

// cutWithNameServer cuts off a machine that also carries the first name server, as a node of Kubernetes may.
func cutWithNameServer(t target) (lab.Repair, error) {
	return t.site.bridge.Heal, lab.Partition(append(hostsOf(t.machines...), t.site.names[0]), t.site.hosts)
}
