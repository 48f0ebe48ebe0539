package observe

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// Replicas are discovered in the primary's INFO, sentinels by their hellos.

// discover adds the replicas that the primary lists. Its INFO before this one came at previous.
func (f *Fleet) discover(previous time.Duration) {
	if fault := f.Primary.badReplica; fault != "" {
		f.LogRarely(warning.ReplicaIgnored.With(fault))
	}
	f.Unresolved = ""
	for _, a := range f.Primary.Downstream {
		if f.Replica(a) == nil && !f.Accepts(a.Host) {
			f.Unresolved = a.Host
			continue
		}
		if !f.hasRoom(len(f.Replicas), replicasMax) {
			gone := f.superseded()
			f.DropReplicas(func(s *Server) bool { return slices.Contains(gone, s) })
		}
		if s := f.Inspect(a); s == nil {
			f.LogRarely(warning.TooMany.With("replica"))
		} else {
			if s.Down() && (s.ListedAt == 0 || s.ListedAt < previous) {
				f.saver.Touch() // the file may have left it out as superseded
			}
			s.ListedAt = f.Now
			s.Reveal()
		}
	}
}

// NamedByServer finds an address among the known replicas and the servers that any of the fleet's servers replicates
// with. It returns the address as it is spelled there.
func (f *Fleet) NamedByServer(a ledger.Addr) (named ledger.Addr, ok bool) {
	if s := f.Replica(a); s != nil {
		return s.Addr, true
	}
	for s := range f.Servers {
		for _, named := range append([]ledger.Addr{s.Upstream}, s.Downstream...) {
			if f.Same(named, a) && f.Accepts(named.Host) {
				return named, true
			}
		}
	}
	return named, false
}

// Listed returns the replicas that records and the file show, in the order of their names.
func (f *Fleet) Listed() []*Server {
	list, gone := slices.Clone(f.Replicas), f.superseded()
	if i := slices.Index(list, f.Current()); i >= 0 {
		list[i] = f.Primary
	}
	list = slices.DeleteFunc(list, func(s *Server) bool { return s.Hidden || slices.Contains(gone, s) })
	slices.SortFunc(list, func(a, b *Server) int { return cmp.Compare(a.Addr.String(), b.Addr.String()) })
	return list
}

// superseded returns the dead replicas in whose place others have come. A replica in a container gets another address
// at each restart, and would leave a dead one behind each time. So a dead replica that the primary does not list is
// left out once another has come since its last answer, one for one. It is still watched, and shown when it answers.
func (f *Fleet) superseded() (out []*Server) {
	var dead []*Server
	var arrivals []time.Duration
	for _, s := range f.Replicas {
		arrivals = append(arrivals, s.Met)
		if s.Down() && (s.ListedAt == 0 || s.ListedAt < f.Primary.InfoAt) {
			dead = append(dead, s)
		}
	}
	slices.Sort(arrivals)
	slices.SortFunc(dead, func(a, b *Server) int { return cmp.Compare(a.lastAnswer(), b.lastAnswer()) })
	for _, s := range dead {
		if n, _ := slices.BinarySearch(arrivals, s.lastAnswer()+1); n < len(arrivals) {
			out, arrivals = append(out, s), arrivals[n+1:]
		}
	}
	return out
}

// Heard takes in a hello about this fleet's primary, and returns its sender; nil if the hello is not used.
func (f *Fleet) Heard(h Hello) *Peer {
	switch {
	case h.ID == f.ID:
		if !f.announces(h.Addr) {
			f.twin.note(f.World, h.Addr)
		}
		return nil
	case !f.IsID(h.ID):
		f.LogRarely(warning.HelloIgnored.With("the sentinel's id is malformed: " + excerpt(h.ID)))
		return nil
	case !f.Accepts(h.Addr.Host):
		f.LogRarely(warning.SentinelByName.With(h.Addr.Host))
		return nil
	case f.Peer(h.ID) == nil && f.announces(h.Addr):
		f.echo.note(f.World, h.Addr)
	}
	p := f.meet(h.ID, h.Addr)
	if p != nil {
		p.Hello, p.LastHello = h, f.Now
	}
	return p
}

// sighting is a run of hellos that show a mistake in some sentinel's settings.
type sighting struct {
	addr        ledger.Addr // of the first, so that the warning keeps its text
	first, last time.Duration
}

func (s *sighting) note(w *World, a ledger.Addr) {
	if !w.recent(s.last) {
		s.addr, s.first = a, w.Now
	}
	s.last = w.Now
}

// Clashes appends warnings about sentinels that use this one's id or address. After a change of its address this
// sentinel's last hellos come back from every server, so those of a twin have to continue for a while.
func (f *Fleet) Clashes(list []warning.Warning) []warning.Warning {
	leadsHere := func(p *Peer) bool { return p.MyID == f.ID && p.Announcing() }
	if f.recent(f.echo.last) || slices.ContainsFunc(f.Peers, leadsHere) {
		list = append(list, warning.SharedAddress.With())
	}
	if t := f.twin; f.recent(t.last) && t.last-t.first >= f.Timings.PublishPeriod/2 {
		list = append(list, warning.SharedID.With(t.addr.String()))
	}
	return list
}

// meet finds the sentinel of a hello, adds it, or moves it. A forged hello moves no sentinel that is in its place, and
// replaces none that answers there. One that was moved in a moment of silence is back with its next hello.
func (f *Fleet) meet(id string, a ledger.Addr) *Peer {
	p, crowded := f.Peer(id), !f.hasRoom(len(f.Peers), peersMax)
	if p == nil && crowded && f.neverAnswered() == nil {
		f.LogRarely(warning.TooMany.With("sentinel"))
		return nil
	}
	switch s := f.Sentinels[id]; {
	case s == nil:
	case f.Same(s.link.Addr, a):
		s.namedAt = f.Now
	case f.inPlace(s) && !f.Same(s.proven, a):
		f.verify(s, a)
		a = s.link.Addr
	default:
		f.move(s, a)
	}
	if p != nil || !f.vacate(a, id) {
		return p
	}
	if spare := f.neverAnswered(); spare != nil && !f.hasRoom(len(f.Peers), peersMax) {
		f.dropPeer(spare)
	}
	p = f.addPeer(id, a)
	p.Event(env.Notice, "+sentinel", "")
	f.saver.Touch()
	f.Timer.Touch()
	return p
}

// vacate forgets, for all primaries, the sentinels that were known at a newcomer's address. It reports false if one of
// them still answers there.
func (f *Fleet) vacate(a ledger.Addr, newcomer string) bool {
	for _, id := range slices.Sorted(maps.Keys(f.Sentinels)) {
		s := f.Sentinels[id]
		if id == newcomer || a.Port == 0 || !f.Same(s.link.Addr, a) {
			continue
		}
		if s.link.Answers() && s.MyID == id {
			f.LogRarely(warning.HelloIgnored.With("sentinel " + id + " answers at the address that it gives for " + newcomer))
			return false
		}
		for _, p := range slices.Clone(s.peers) {
			p.Event(env.Notice, "+sentinel-invalid-addr", "")
			p.Fleet.dropPeer(p)
		}
	}
	return true
}

// neverAnswered is the peer that gives its room to a new one: the oldest that is known from hellos alone, nil for none.
func (f *Fleet) neverAnswered() *Peer {
	return find(f.Peers, func(p *Peer) bool { return p.proven.Port == 0 && !p.Genuine() && !p.Member() })
}

// inPlace reports whether a sentinel is where its link leads: it has answered there lately, and its hellos still give
// that address. One that was just moved gets the time to answer.
func (f *Fleet) inPlace(s *Sentinel) bool {
	return !s.Replaced() && f.Now-s.link.LastGood <= contactFresh*f.Timings.PingPeriod && f.recent(s.namedAt)
}

// verify asks a sentinel whether it announces another address now, as a hello says, and moves it if so. A listener at
// that address could give any id. Stock sentinels cannot be asked: they move when their hellos have stopped giving
// the old address.
func (f *Fleet) verify(s *Sentinel, a ledger.Addr) {
	if !s.Ours || !s.link.Up() || s.verifying {
		return
	}
	s.verifying = true
	s.link.send(func(r Reply) {
		s.verifying = false
		if r.fields()["address"] == a.String() && !f.Timer.Stopped() {
			f.move(s, a)
		}
	}, []string{"SENTINEL", "QUORUM", "STATUS"})
}

// move takes a sentinel to another address, for all primaries.
func (f *Fleet) move(s *Sentinel, a ledger.Addr) {
	to := f.Shown(a)
	f.Primary.Event(env.Notice, "+sentinel-address-switch", fmt.Sprintf(" ip %s port %d for %s", to.Host, to.Port, s.ID))
	s.link.Addr = a
	s.link.LastGood = f.Now
	s.namedAt = f.Now
	s.link.Reconnect()
	if len(s.peers) > 1 {
		s.Event(env.Notice, "+sentinel-address-update", fmt.Sprintf(" %d additional matching instances", len(s.peers)-1))
	}
	f.saver.Touch()
}

func (f *Fleet) addPeer(id string, a ledger.Addr) *Peer {
	s := f.Sentinels[id]
	if s == nil {
		s = &Sentinel{ID: id, namedAt: f.Now}
		s.link, f.Sentinels[id] = f.open(s, a), s
	}
	p := &Peer{Instance: Instance{Link: s.link, Fleet: f}, Sentinel: s, LastHello: f.Now}
	s.peers, f.Peers = append(s.peers, p), append(f.Peers, p)
	f.fileBytes += f.lineBytes()
	return p
}

func (f *Fleet) dropPeer(p *Peer) {
	isIt := func(o *Peer) bool { return o == p }
	f.Peers, f.fileBytes = slices.DeleteFunc(f.Peers, isIt), f.fileBytes-f.lineBytes()
	if p.peers = slices.DeleteFunc(p.peers, isIt); len(p.peers) == 0 {
		f.close(p.Link)
		delete(f.Sentinels, p.ID)
	}
	f.Timer.Touch()
}
