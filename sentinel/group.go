package sentinel

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net"
	"slices"
	"strconv"
	"syscall"
	"time"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/internal/wake"
	"valkey/quorum"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/sentinel/warning"
)

// The largest ledger can be sent to a new member.
const _ = uint(quorum.MachineMax - ledger.SnapshotMax)

// tellNewerEvery is how often it is told that entries of a newer version are refused.
const tellNewerEvery = time.Minute

// join opens this sentinel's end of the group's log.
func (s *Sentinel) join() error {
	f := s.config.Sentinel
	var static []quorum.Peer
	for _, p := range f.QuorumPeers {
		static = append(static, quorum.Peer{Addr: net.JoinHostPort(p.Host, strconv.FormatInt(p.Port, 10))})
	}
	o := quorum.Options{
		FS: s.fs, Dir: s.folder(), ID: f.MyID, Addr: s.address(), Machine: machine{s},
		Expect: quorum.Expect{Sentinels: int(f.BootstrapExpect)}, Static: static, Forget: f.QuorumForgetAfter,
		Dial: s.logins.dialPeer, Applied: s.afterApply, Changed: func(quorum.Status) { s.lookAtGroup() },
		Log: s.log, Ticks: s.pulse.ticks,
	}
	var err error
	s.group, err = quorum.Open(o)
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) || errors.Is(err, syscall.ENOSPC) {
		// Valkey's sentinel runs there. To the group this is a sentinel that loses its folder at each restart.
		s.log.Warn().Msg(warning.LogInMemory.With(err.Error()).String())
		o.FS = vfs.NewMem()
		s.group, err = quorum.Open(o)
	}
	if err != nil {
		return err
	}
	return nil
}

// expected is how many sentinels a group needs to form: at once, as many as have the largest quorum among the primaries
// that they watch for a majority; and never fewer than that quorum. Who has reached nothing that it watches can have
// met nobody: there is no group yet. From then on a group waits for several rounds of hello before it forms with one
// member.
func (s *Sentinel) expected(watched []configs.MonitoredPrimary) (e quorum.Expect) {
	if n := s.config.Sentinel.BootstrapExpect; n != 0 {
		return quorum.Expect{Sentinels: int(n)}
	}
	if s.reached = s.reached || slices.ContainsFunc(watched, s.hasReached); !s.reached {
		return e
	}
	for i := range watched {
		e.Least = max(e.Least, int(watched[i].Quorum))
	}
	e.Sentinels = 2*e.Least - 1
	return e
}

// hasReached reports whether a primary or one of its replicas, where sentinels meet, has answered to this one.
func (s *Sentinel) hasReached(p configs.MonitoredPrimary) bool {
	infos, _ := s.monitor.InfoCache(p.Name)
	return slices.ContainsFunc(infos, func(i monitor.CachedInfo) bool { return i.AgeMs > 0 })
}

// address is where the other sentinels reach this one. It is empty until announce-ip or a link shows the host, so that
// they keep the address that they have discovered: the group recognizes a replaced member by it.
func (s *Sentinel) address() string {
	g := s.global()
	host := cmp.Or(g.AnnounceIP, s.localIP)
	if host == "" {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(cmp.Or(g.AnnouncePort, g.Port)))
}

// machine is the ledger as the log drives it: quorum.Machine.
type machine struct{ s *Sentinel }

// Apply applies an entry, and has the monitor step over it in the same hold of the lock.
func (m machine) Apply(e quorum.Entry) any {
	s := m.s
	s.enter()
	defer s.leave()
	r := s.ledger.Apply(e.Index, e.At, e.By, e.Data)
	switch now := time.Now(); {
	case r.Err == nil:
	case errors.Is(r.Err, ledger.ErrNewer) && now.Sub(s.toldNewer) >= tellNewerEvery:
		s.toldNewer = now
		s.log.Warn().Err(r.Err).Str("by", e.By).Msg("An entry was refused, here as on every sentinel of this version")
	default:
		s.log.Debug().Err(r.Err).Str("by", e.By).Msg("An entry was refused, here as everywhere")
	}
	if r.Task != nil && r.Task.Step == ledger.TaskHolds {
		s.renewals.note(r.Task.Name, time.Now())
	}
	if s.caught {
		s.step(monitor.Applied{Epoch: s.ledger.Epoch(), Level: s.ledger.Level(), Changes: r.Changes})
		for i := range r.Changes {
			s.feed.Publish("decision", r.Changes[i].Primary.Name)
		}
	}
	return nil
}

// Snapshot gives the ledger as bytes.
func (m machine) Snapshot() []byte {
	m.s.enter()
	defer m.s.leave()
	return m.s.ledger.Snapshot()
}

// Restore replaces the ledger.
func (m machine) Restore(data []byte) error {
	s := m.s
	s.enter()
	defer s.leave()
	if data == nil {
		s.ledger = ledger.New()
	} else if err := s.ledger.Restore(data); err != nil {
		return err
	}
	if s.caught {
		s.restore()
	}
	return nil
}

// Show gives what another group may know: which primaries this one claims.
func (m machine) Show() []byte {
	s := m.s
	s.enter()
	defer s.leave()
	if s.monitor == nil {
		return nil
	}
	quorums := map[string]int{}
	for _, p := range s.monitor.State().Primaries {
		quorums[p.Name] = p.Quorum
	}
	return s.ledger.Claims(func(name string, watchers int) bool {
		return quorums[name] > 0 && watchers >= quorums[name]
	})
}

// Yields reports whether this group gives way to another one.
func (m machine) Yields(claims []byte, first bool) bool {
	m.s.enter()
	defer m.s.leave()
	return m.s.ledger.Yields(claims, first)
}

// restore has the monitor see the ledger as it is, without news.
func (s *Sentinel) restore() {
	l := s.ledger
	s.renewals.since = time.Now()
	s.step(monitor.Restored{Epoch: l.Epoch(), Level: l.Level(), Primaries: l.Primaries(), At: time.Now()})
}

// afterApply is called when a batch of entries has been applied. Until this member has all that was agreed before its
// process began, nothing in them is news.
func (s *Sentinel) afterApply() {
	s.enter()
	defer s.leave()
	if !s.caught && s.monitor != nil {
		s.restore()
	}
}

// catchUp asks the group whether all that was agreed is applied here. What this member knows to be agreed is not
// enough: after a start its leader tells it of more, little by little.
func (s *Sentinel) catchUp() {
	s.catching = true
	s.inGroup(s.group.Confirm, func(err error) {
		s.catching = false
		if err == nil && !s.caught {
			s.restore()
			s.caught = true
			s.lookAtGroup()
		}
	})
}

// lookAtGroup has followGroup look at the place in the group. The log's goroutine calls it, which must not be held up.
func (s *Sentinel) lookAtGroup() {
	wake.Up(s.stood)
}

// followGroup tells the monitor of this sentinel's place in the group, and the group whom it has met, until ctx ends.
func (s *Sentinel) followGroup() {
	for {
		s.acquaint()
		s.stand()
		select {
		case <-s.ctx.Done():
			return
		case <-s.stood:
		case <-s.acquaintDue:
			s.pruneAgain()
		}
	}
}

// stand tells the monitor of the place in the group. It is in contact only when it has caught up: what it proposed
// before would be no news to it when that is applied.
func (s *Sentinel) stand() {
	members := s.group.Members()
	st := s.group.Status()
	next := monitor.Standing{
		Formed: st.Formed, Leader: st.Leader, Group: st.Group.String(),
		Removed: st.Removed, Pledged: st.Pledged, Halted: st.Halted, Need: st.Need, Known: st.Known, Steady: st.Steady,
		Needed: st.Needed, Successor: st.Successor, Behind: st.Behind,
		DiskSlow: st.Disk == quorum.DiskSlow, DiskStuck: st.Disk == quorum.DiskStuck,
		OtherDisksStuck: st.Disk == quorum.DiskOthersStuck,
	}
	places := map[string]string{}
	for _, m := range members {
		next.Members = append(next.Members, m.ID)
		places[m.ID] = m.Addr
	}
	s.enter()
	defer s.leave()
	next.InContact = st.InContact && s.caught
	if next.InContact || s.standing.InContact || s.contactAt.IsZero() {
		s.contactAt = time.Now()
	}
	next.Zone, next.Expiry = s.config.AvailabilityZone, s.certificates.Expiry()
	next.Certificates = s.certificates.Loads()
	next.PeersLogIn = !s.wasOpen && s.global().Pass != ""
	if st.Refounded && next.Group != s.standing.Group {
		s.refounds = []ledger.Decision{{At: time.Now(), By: s.config.Sentinel.MyID, What: "refound", Detail: next.Group}}
	}
	s.admitter.Stands(s.now(), next)
	if next.InContact && !s.standing.InContact {
		s.renewals.since = time.Now()
	}
	s.places = places
	s.members = members
	s.standing = next
	if !s.caught && !s.catching && st.InContact {
		s.catchUp()
	}
	s.step(next)
}

// acquaint tells the group whom this sentinel has met, and where it is reached itself.
func (s *Sentinel) acquaint() {
	s.enter()
	var peers []quorum.Peer
	seen := map[string]bool{}
	state := s.state()
	for _, p := range state.Primaries {
		for _, k := range p.Sentinels {
			if !seen[k.ID] && k.Address.Port != 0 {
				seen[k.ID] = true
				peers = append(peers, quorum.Peer{
					ID: k.ID, Addr: net.JoinHostPort(k.Address.Host, strconv.FormatInt(k.Address.Port, 10)),
				})
			}
		}
	}
	var forgot []string // by RESET, mostly
	for id := range s.met {
		if !seen[id] {
			forgot = append(forgot, id)
		}
	}
	s.met = seen
	expect := s.expected(state.Primaries)
	addr := s.address()
	s.wasOpen = s.wasOpen || s.logins.isOpen()
	secret := !s.wasOpen
	s.leave()
	s.group.SetAddr(addr)
	s.group.SetExpect(expect)
	s.group.SetSecret(secret)
	s.group.Forgot(forgot)
	s.group.Saw(peers)
}

// propose offers an entry to the group.
func (s *Sentinel) propose(p monitor.Propose) {
	s.inGroup(func(ctx context.Context) error {
		_, err := s.group.Propose(ctx, p.Data)
		return err
	}, func(err error) { s.step(monitor.Outcome{ID: p.ID, Err: err}) })
}

// confirm asks the group whether all that is agreed is applied here.
func (s *Sentinel) confirm(c monitor.Confirm) {
	s.inGroup(s.group.Confirm, func(err error) { s.step(monitor.Confirmed{ID: c.ID, Err: err}) })
}

// inGroup puts a request to the group, in a goroutine that ends with its answer, and delivers that under the lock.
func (s *Sentinel) inGroup(request func(context.Context) error, then func(error)) {
	s.running.Go(func() {
		err := request(s.ctx)
		if errors.Is(err, quorum.ErrUnknown) {
			err = monitor.ErrUnknownOutcome
		}
		s.enter()
		defer s.leave()
		then(err)
	})
}
