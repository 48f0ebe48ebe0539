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

// Compile-time check that the largest ledger snapshot can be sent to a new member.
const _ = uint(quorum.MachineMax - ledger.SnapshotMax)

// tellNewerEvery is the minimum interval between warnings about log entries from a newer version.
const tellNewerEvery = time.Minute

// join opens the replicated log, through which this sentinel is a member of the group.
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
		// Valkey's sentinel runs in an unwritable directory, so keep the log in memory. To the group this looks like a
		// sentinel that loses its folder at each restart.
		s.log.Warn().Msg(warning.LogInMemory.With(err.Error()).String())
		o.FS = vfs.NewMem()
		s.group, err = quorum.Open(o)
	}
	if err != nil {
		return err
	}
	return nil
}

// expected returns how many sentinels it takes to form a group, unless bootstrap-expect says so. With q as the largest
// quorum of the watched primaries, 2q-1 sentinels form one at once, and fewer than q never do. Until a watched server
// has answered, this sentinel cannot have discovered any other, so the result is zero: no group may form. After that, a
// lone sentinel still waits for several rounds of hellos.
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

// hasReached reports whether the primary p or one of its replicas has answered this sentinel's INFO. Sentinels discover
// each other through those servers.
func (s *Sentinel) hasReached(p configs.MonitoredPrimary) bool {
	infos, _ := s.monitor.InfoCache(p.Name)
	return slices.ContainsFunc(infos, func(i monitor.CachedInfo) bool { return i.AgeMs > 0 })
}

// address returns the host:port at which other sentinels reach this one. It is empty until announce-ip or a link
// reveals the host. The others then keep the address that they discovered, by which the group recognizes a replaced
// member.
func (s *Sentinel) address() string {
	g := s.global()
	host := cmp.Or(g.AnnounceIP, s.localIP)
	if host == "" {
		return ""
	}
	return net.JoinHostPort(host, strconv.Itoa(cmp.Or(g.AnnouncePort, g.Port)))
}

// machine implements quorum.Machine: it lets the replicated log drive the ledger.
type machine struct{ s *Sentinel }

// Apply applies an entry to the ledger and passes the changes to the monitor, under one hold of the lock.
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
	if r.Fences {
		return quorum.Fence{}
	}
	return nil
}

// Snapshot returns the serialized ledger.
func (m machine) Snapshot() []byte {
	m.s.enter()
	defer m.s.leave()
	return m.s.ledger.Snapshot()
}

// Restore replaces the ledger with a snapshot, or with an empty ledger if data is nil.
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

// Show returns the encoded list of primaries for which this group has a quorum of watchers. Another group compares it
// with its own in Yields, to decide which group gives way.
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

// Yields reports whether this group should give way to another group of sentinels. claims is the result of that group's
// Show.
func (m machine) Yields(claims []byte, first bool) bool {
	m.s.enter()
	defer m.s.leave()
	return m.s.ledger.Yields(claims, first)
}

// restore passes the whole ledger to the monitor as its current state, rather than as a series of changes.
func (s *Sentinel) restore() {
	l := s.ledger
	s.renewals.since = time.Now()
	s.step(monitor.Restored{Epoch: l.Epoch(), Level: l.Level(), Primaries: l.Primaries(), At: time.Now()})
}

// afterApply is called after a batch of entries has been applied. Until this member has caught up with what was agreed
// before its start, the entries are old history, so the monitor gets only the resulting state.
func (s *Sentinel) afterApply() {
	s.enter()
	defer s.leave()
	if !s.caught && s.monitor != nil {
		s.restore()
	}
}

// catchUp asks the group to confirm that every agreed entry is applied here, and then sets s.caught. The local commit
// index cannot show that: after a start, the leader raises it step by step.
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

// lookAtGroup wakes followGroup to re-read this sentinel's status in the group. It never blocks, because the log's
// goroutine calls it.
func (s *Sentinel) lookAtGroup() {
	wake.Up(s.stood)
}

// followGroup keeps the monitor informed of this sentinel's status in the group, and the group informed of the
// discovered sentinels, until ctx ends.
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

// stand passes this sentinel's status in the group to the monitor. The sentinel counts as in contact only once it has
// caught up. Until then applied entries do not reach the monitor as changes, so it would miss the outcome of its own
// proposals.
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
	var heard []monitor.Member
	places := map[string]string{}
	for _, m := range members {
		heard = append(heard, monitor.Member{ID: m.ID, Voter: m.Voter, Silent: m.Silent, Unheard: m.Unheard})
		places[m.ID] = m.Addr
	}
	next.SetMembers(heard)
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

// acquaint passes the discovered sentinels to the group, along with this sentinel's address, the expected size of a new
// group, and whether peers must log in.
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
	var forgot []string // forgot lists the sentinels that the monitor has dropped, mostly through RESET.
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

// propose submits an entry to the group, and reports the outcome to the monitor.
func (s *Sentinel) propose(p monitor.Propose) {
	s.inGroup(func(ctx context.Context) error {
		_, err := s.group.Propose(ctx, p.Data)
		return err
	}, func(err error) { s.step(monitor.Outcome{ID: p.ID, Err: err}) })
}

// confirm asks the group to confirm that every agreed entry is applied here, and reports the outcome to the monitor.
func (s *Sentinel) confirm(c monitor.Confirm) {
	s.inGroup(s.group.Confirm, func(err error) { s.step(monitor.Confirmed{ID: c.ID, Err: err}) })
}

// inGroup runs request, a blocking call to the group, on a new goroutine. That goroutine passes the result to the
// callback then, under the lock, and ends.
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
