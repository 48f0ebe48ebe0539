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

// discover adds the replicas that the primary's latest INFO lists. previous is when the INFO before that one arrived.
func (f *Fleet) discover(previous time.Duration) {
	if fault := f.Primary.badReplica; fault != "" {
		f.LogRarely(warning.ReplicaIgnored.With(fault))
	}
	f.Unresolved = ""
	for _, listed := range f.Primary.Downstream {
		if !f.Accepts(listed.Host) {
			f.LookUp(listed.Host)
		}
		a, ok := f.Watchable(listed)
		if !ok && f.Replica(a) == nil {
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
				// A dead replica that is listed again may be missing from the configuration file; see superseded.
				f.saver.Touch()
			}
			s.ListedAt = f.Now
			s.Reveal()
		}
	}
}

// NamedByServer reports whether a is a known replica, or is named as a primary or replica in the INFO of any server of
// the fleet. It returns the address as it is spelled there.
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

// Listed returns the replicas that SENTINEL replies and the configuration file show, sorted by address.
func (f *Fleet) Listed() []*Server {
	list, gone := slices.Clone(f.Replicas), f.superseded()
	if i := slices.Index(list, f.Current()); i >= 0 {
		list[i] = f.Primary
	}
	list = slices.DeleteFunc(list, func(s *Server) bool { return s.Hidden || slices.Contains(gone, s) })
	slices.SortFunc(list, func(a, b *Server) int { return cmp.Compare(a.Addr.String(), b.Addr.String()) })
	return list
}

// Visible yields the servers that are neither hidden nor superseded, the primary first. Checks complain of these only,
// since an operator can neither list nor remove the others.
func (f *Fleet) Visible(yield func(*Server) bool) {
	gone := f.superseded()
	for s := range f.Servers {
		if !s.Hidden && !slices.Contains(gone, s) && !yield(s) {
			return
		}
	}
}

// superseded returns the dead replicas that newer ones seem to have replaced, which Listed leaves out. A replica in a
// container gets another address at each restart, and would leave a dead one behind each time. So each replica that
// appears supersedes one that had fallen silent before, and that the primary does not list. A superseded replica is
// still watched, and is shown again when it answers.
func (f *Fleet) superseded() (out []*Server) {
	if !slices.ContainsFunc(f.Replicas, (*Server).Down) {
		return nil
	}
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

// Heard records a hello about this fleet's primary, and returns the peer that sent it; nil if the hello is ignored.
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

// sighting records a series of hellos that reveal a misconfigured sentinel: one with this sentinel's id or address.
type sighting struct {
	// addr is the address in the first hello of the series, so that the warning's text stays the same.
	addr        ledger.Addr
	first, last time.Duration
}

func (s *sighting) note(w *World, a ledger.Addr) {
	if !w.recent(s.last) {
		s.addr, s.first = a, w.Now
	}
	s.last = w.Now
}

// Clashes appends to list the warnings about sentinels that use this one's id or address. After this sentinel changes
// its address, its own last hellos still come back from every server. So hellos with its id must continue for a while
// before they count as another sentinel's.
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

// meet returns the peer for a hello with the given id and address. It adds the peer if it is new, and moves it if its
// address has changed; nil means that the hello is refused. Hellos can be forged, so one neither moves a sentinel that
// still answers at its address, nor displaces one that answers at a. A sentinel that was wrongly moved while it was
// silent moves back with its next hello.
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

// vacate frees the address a for the sentinel newcomer, which now announces it: all other sentinels known at a are
// forgotten, for all primaries. It reports false if one of them still answers there.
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

// neverAnswered returns the peer to evict when the limit on peers is reached: the oldest that is known from hellos
// alone, or nil.
func (f *Fleet) neverAnswered() *Peer {
	return find(f.Peers, func(p *Peer) bool { return p.proven.Port == 0 && !p.Genuine() && !p.Member() })
}

// inPlace reports whether s is still at its link's address: it has answered there lately, and its hellos still give
// that address. A sentinel that was just moved counts as in place until it has had time to answer.
func (f *Fleet) inPlace(s *Sentinel) bool {
	return !s.Replaced() && f.Now-s.link.LastGood <= contactFresh*f.Timings.PingPeriod && f.recent(s.namedAt)
}

// verify asks s, over its existing link, whether it now announces the address a that a hello gave, and moves it if so.
// Asking at a would prove nothing, since a listener there could give any id. Stock sentinels cannot be asked: they are
// moved once their hellos have stopped giving the old address.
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

// move changes the address of s to a, for all primaries, and reconnects.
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
