package sim

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/protocol/outlook"
	"valkey/quorum/core"
	"valkey/sentinel/admission"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/sentinel/scripts"
	"valkey/testenv/virtual"
)

// node is one of our sentinels: the real packages that do no I/O (Raft, ledger, monitor, admission), connected by a
// minimal simulation of the process around them.
type node struct {
	// alarmedAt is the latest time at which CKQUORUM failed or had no outage to report.
	alarmedAt time.Duration

	virtual.Member
	n     *network
	fleet *Fleet
	check *checker

	id string
	// at is the address, as host:port.
	at   string
	host string
	port int
	// skew is the error of the wall clock.
	skew time.Duration
	// healed is when the last write that began on a slow disk will have finished.
	healed time.Duration
	// hold makes the process suspend itself just before it sends its next command that changes a server's role (the
	// late-order fault).
	hold bool

	// disk holds the Raft log.
	disk virtual.Disk
	// saved is the content of sentinel.conf.
	saved monitor.State
	// packed keeps revive from starting the sentinel.
	packed bool
	// stock is the stock sentinel that runs in this one's place, or nil.
	stock *stock

	mon   *monitor.Monitor
	book  *ledger.Ledger
	conns map[monitor.LinkID]*[2]*conn
	// in lists the incoming connections.
	in []*conn
	// linked holds the myids of the sentinels to which this one has a Raft connection.
	linked map[string]bool
	// met holds the myids of the discovered sentinels that the Raft node was told of.
	met map[string]bool
	// reached is set once a monitored server has answered.
	reached   bool
	tickAt    time.Duration
	startedAt time.Duration
	// caught is set once the process has applied all that was agreed before it started. Only later entries reach the
	// monitor as new events.
	caught bool
	// catching is set while the group is being asked to confirm that the process has caught up.
	catching bool
	// place is the group status that the monitor was last given.
	place core.Status
	// first is the group that the disk belonged to when the process started.
	first core.GroupID
	req   uint64
	// pledges holds the times at which the sentinel recently promised to join a group that was forming.
	pledges []time.Duration

	// The checks' observations of this sentinel.
	sights map[*server]*sight
	// ranAt is when the process was last seen not suspended.
	ranAt time.Duration
	// stoppedAt is when the process was last seen suspended.
	stoppedAt time.Duration
	// stalledInGroup is set if the sentinel had a group when it was last suspended for tiltTrigger.
	stalledInGroup bool
	// apartAt is when, in TILT mode, it was last unfit or without a majority of its group.
	apartAt time.Duration
	// tiltEnds is when the sentinel must have left TILT mode.
	tiltEnds time.Duration
	// resetAt is when an operator last made it forget its servers and sentinels.
	resetAt time.Duration
	// movedAt is when a primary's address last changed in the sentinel's config file.
	movedAt time.Duration
	// ledAt is when the sentinel last had a Raft leader, or a valid reason to have none.
	ledAt time.Duration
	// unledAt is when the sentinel last had no Raft leader.
	unledAt time.Duration

	admitter admission.Controller[*query]
	// admitterWakeAt is the time for which admitter's timer is set.
	admitterWakeAt time.Duration

	scripts *scripts.Queue
	// pagerBack is the time until which the notification script hangs.
	pagerBack time.Duration

	// shown is the address that the client-reconfig-script was last given, by primary name. Primaries without such a
	// script have no entry.
	shown map[string]ledger.Addr
	// left holds the names of primaries for which the sentinel got SENTINEL REMOVE, although the ledger may still list it
	// as watching them.
	left    map[string]bool
	answers map[uint64]monitor.Answer
}

func (n *node) addr() string    { return n.at }
func (n *node) running() bool   { return n.Up }
func (n *node) stopped() bool   { return n.Stopped }
func (n *node) wall() time.Time { return wallStart.Add(n.World.Now + n.skew) }

// wallStart is what a correct wall clock shows at virtual time zero.
var wallStart = time.Unix(1_700_000_000, 0)

// start starts the process from its config file and its Raft log.
func (n *node) start() {
	c := monitor.Config{
		ID: n.id, CurrentEpoch: n.saved.CurrentEpoch, Level: ledger.LevelMax, Global: n.saved.Global,
		Primaries: n.saved.Primaries,
	}
	n.hold = false
	n.caught = false
	n.catching = false
	n.place = core.Status{}
	n.tickAt = 0
	n.startedAt, n.shown = n.World.Now, map[string]ledger.Addr{}
	for _, p := range n.saved.Primaries {
		if p.Reconfig != "" {
			n.shown[p.Name] = p.Addr
		}
	}
	n.scripts = scripts.New(func(e monitor.Emit) { n.act(e) })
	n.linked = map[string]bool{}
	n.met = nil
	n.reached = false
	n.conns, n.answers = map[monitor.LinkID]*[2]*conn{}, map[uint64]monitor.Answer{}
	n.mon = nil
	n.Node = nil
	n.book = ledger.New()
	state, err := n.disk.Open(n.id)
	n.first = state.Meta.Group
	if err == nil {
		err = n.Start(core.Config{
			Machine: machine{n}, Addr: n.at, Expect: core.Expect{Sentinels: n.fleet.Shape.Expect}, Forget: n.fleet.Shape.Forget,
			Secret: n.fleet.Shape.Secret, Random: n.World.Rand.Uint64,
		}, state)
	}
	if err != nil {
		n.check.fail(equalLedgers, "%s does not start: %v", n.addr(), err)
		return
	}
	n.mon = monitor.New(c, n.World.Now)
	n.startAdmission()
	n.step(monitor.SetTimings{Timings: n.fleet.timings})
	n.restore()
	n.Every(time.Second, func() {
		n.acquaint()
		n.stand()
	})
	n.Every(redial, n.relink)
}

// redial is how often an unreachable member is dialled, as the real Raft links do.
const redial = 250 * time.Millisecond

// relink brings up a link to each reachable peer that the Raft node wants one to.
func (n *node) relink() {
	for _, p := range n.Node.Links() {
		o := n.fleet.sentinel(p.ID)
		if o != nil && o.Up && !n.linked[p.ID] && n.n.both(n.addr(), o.addr()) {
			n.linked[p.ID] = true
			n.Arrive(2*n.n.latency(), core.LinkUp{ID: p.ID, Addr: o.addr()})
		}
	}
}

// unlink breaks the Raft links between n and the other sentinels.
func (n *node) unlink() {
	clear(n.linked)
	for _, o := range n.fleet.Nodes {
		if o.linked[n.id] && n.n.both(n.addr(), o.addr()) {
			delete(o.linked, n.id)
			o.Arrive(n.n.latency(), core.LinkDown{ID: n.id})
		}
	}
}

func (n *node) kill() {
	n.Crash()
	for _, id := range sortedKeys(n.conns) {
		for _, c := range n.conns[id] {
			if c != nil {
				c.ended = true
			}
		}
	}
	n.conns = nil
	in := n.in
	n.in = nil
	for _, c := range in {
		n.World.After(n.n.latency(), func() { c.end("reset") })
	}
	n.unlink()
}

// thaw resumes a suspended process, which first handles all that arrived meanwhile.
func (n *node) thaw() {
	if n.Stopped {
		n.Resume()
	}
}

// machine adapts the sentinel's ledger to the state machine interface of the Raft core.
type machine struct{ n *node }

// Apply applies an entry to the ledger and checks the result. Once the sentinel has caught up, it also informs the
// monitor.
func (m machine) Apply(e core.Entry) any {
	n := m.n
	r := n.book.Apply(e.Index, e.At, e.By, e.Data)
	n.check.appliedEntry(n, e, r)
	if n.caught {
		n.step(monitor.Applied{Epoch: n.book.Epoch(), Level: n.book.Level(), Changes: r.Changes})
	}
	if r.Fences {
		return core.Fence{}
	}
	return nil
}

// Snapshot encodes the ledger.
func (m machine) Snapshot() []byte { return m.n.book.Snapshot() }

// Restore replaces the ledger with the snapshot in data, or with an empty ledger if data is nil.
func (m machine) Restore(data []byte) error {
	n := m.n
	n.book = ledger.New()
	if data != nil {
		if err := n.book.Restore(data); err != nil {
			n.check.fail(equalLedgers, "%s refuses a snapshot: %v", n.addr(), err)
			return err
		}
	}
	n.check.equal(n)
	if n.caught {
		n.restore()
	}
	return nil
}

// Show encodes the primaries that this sentinel group regards as its own. Another group passes the result to Yields, to
// decide which of the two gives way.
func (m machine) Show() []byte {
	quorums := map[string]int{}
	for _, p := range m.n.mon.State().Primaries {
		quorums[p.Name] = p.Quorum
	}
	return m.n.book.Claims(func(name string, watchers int) bool {
		return quorums[name] > 0 && watchers >= quorums[name]
	})
}

// Yields reports whether this group gives way to another one.
func (m machine) Yields(claims []byte, first bool) bool { return m.n.book.Yields(claims, first) }

// group returns the group whose entries the sentinel applies.
func (n *node) group() core.GroupID {
	if n.Node == nil {
		return n.first
	}
	return n.Node.Group()
}

// restore gives the monitor the ledger's whole current state, rather than a list of changes.
func (n *node) restore() {
	n.step(monitor.Restored{Epoch: n.book.Epoch(), Level: n.book.Level(), Primaries: n.book.Primaries(), At: n.wall()})
}

// effects carries out the effects that the Raft core asks for.
func (n *node) effects(e core.Effects) {
	f := n.fleet
	for _, s := range e.Sends {
		if to := f.sentinel(s.To); to != nil {
			f.Carry(&n.Member, &to.Member, n.id, s, !n.n.reaches(n.addr(), to.addr()), f.weather)
		} else {
			n.Arrive(0, core.Unreachable{ID: s.To})
		}
	}
	for _, ev := range e.Events {
		if ev.Kind == core.EventRefounded {
			n.check.recovered(n)
		}
		if ev.Kind == core.EventPledged {
			n.check.pledged(n)
		}
		if ev.Kind == core.EventForced || ev.Kind == core.EventRefounded {
			n.check.replacedBy(ev.Group)
		}
		n.World.Logf("%s quorum: %s %s %s %s", n.addr(), ev.Kind, ev.Group, ev.Peer, ev.Text)
	}
	if n.mon == nil {
		return
	}
	if e.Applied && !n.caught {
		n.restore()
	}
	st := n.Node.Status(n.World.Now)
	n.check.member(n, st)
	was := n.place
	was.Commit, was.Applied = st.Commit, st.Applied
	if was != st {
		n.stand()
	}
}

// stand passes the sentinel's Raft status to the monitor and the admission controller, and starts catching up with the
// log once there is a leader.
func (n *node) stand() {
	st := n.Node.Status(n.World.Now)
	n.place = st
	if !n.caught && !n.catching && st.InContact {
		n.catching = true
		n.confirm(func(err error) {
			n.catching = false
			if err == nil {
				n.restore()
				n.caught = true
				n.stand()
			}
		})
	}
	s := monitor.Standing{
		Formed: st.Formed, Leader: st.Leader, InContact: st.InContact && n.caught, Group: st.Group.String(),
		Removed: st.Removed, Pledged: st.Pledged, Halted: st.Halted, Need: st.Need, Known: st.Known, Steady: st.Steady,
		Needed: st.Needed, Successor: st.Successor, DiskStuck: st.Disk == core.DiskStuck,
	}
	var heard []monitor.Member
	for _, m := range n.Node.Members(n.World.Now) {
		heard = append(heard, monitor.Member{ID: m.ID, Voter: m.Voter, Silent: m.Silent, Unheard: m.Unheard})
	}
	s.SetMembers(heard)
	n.admitter.Stands(n.World.Now, s)
	n.step(s)
}

// acquaint tells the Raft node which sentinels the monitor has discovered or forgotten.
func (n *node) acquaint() {
	state := n.mon.State()
	var peers []core.Peer
	seen := map[string]bool{}
	for _, p := range state.Primaries {
		for _, k := range p.Sentinels {
			if !seen[k.ID] {
				seen[k.ID] = true
				peers = append(peers, core.Peer{ID: k.ID, Addr: k.Addr.String()})
			}
		}
	}
	var forgot []string
	for _, id := range sortedKeys(n.met) {
		if !seen[id] {
			forgot = append(forgot, id)
		}
	}
	n.met = seen
	n.Step(n.expected(state.Primaries))
	n.Do(func() {
		n.Step(core.Forgot{IDs: forgot})
		n.Step(core.Saw{Peers: peers})
		n.relink()
	})
}

// expected returns how many sentinels are needed to form a group. Until a monitored server has answered, only an
// explicit bootstrap-expect counts, so the default is 0.
func (n *node) expected(watched []monitor.Settings) core.Expect {
	for i := range watched {
		infos, _ := n.mon.InfoCache(watched[i].Name)
		n.reached = n.reached || slices.ContainsFunc(infos, func(i monitor.CachedInfo) bool { return i.AgeMs > 0 })
	}
	if !n.reached {
		return core.Expect{Sentinels: n.fleet.Shape.Expect}
	}
	return n.wanted(watched)
}

// wanted returns how many sentinels are needed to form a group: bootstrap-expect, or a default derived from the highest
// quorum.
func (n *node) wanted(watched []monitor.Settings) (e core.Expect) {
	if n.fleet.Shape.Expect != 0 {
		return core.Expect{Sentinels: n.fleet.Shape.Expect}
	}
	for i := range watched {
		e.Least = max(e.Least, watched[i].Quorum)
	}
	e.Sentinels = 2*e.Least - 1
	return e
}

// fewest returns the smallest number of sentinels that may form a group under e.
func fewest(e core.Expect) int { return cmp.Or(e.Least, e.Sentinels) }

// step gives the monitor an event and carries its actions out.
func (n *node) step(ev monitor.Event) {
	if n.Stopped { // The process was suspended in the middle of handling something else.
		n.Do(func() { n.step(ev) })
		return
	}
	actions := n.mon.Step(ev, n.World.Now)
	n.check.stepped(n, actions)
	n.carry(actions)
	if d := n.mon.Deadline(); d != 0 && (n.tickAt == 0 || d < n.tickAt || n.tickAt <= n.World.Now) {
		n.tickAt = d
		n.After(d-n.World.Now, func() {
			if n.tickAt == d {
				n.tickAt = 0
				n.step(monitor.Tick{})
			}
		})
	}
}

func (n *node) carry(actions []monitor.Action) {
	for i, a := range actions {
		if s, ok := a.(monitor.Send); ok && n.hold && isOrder(s) {
			// Suspend the process between deciding on an order and sending it.
			n.hold = false
			n.World.Logf("%s stops before it sends %v", n.addr(), s.Commands)
			n.Stop()
			rest := actions[i:]
			n.First(func() {
				n.check.late++
				n.carry(rest)
			})
			n.World.After(n.World.Between(100*time.Millisecond, 12*time.Second), n.thaw)
			return
		}
		n.act(a)
		if !n.Up {
			return
		}
	}
}

// isOrder reports whether s tells a server to change, and is not one of strict mode's frequent polls.
func isOrder(s monitor.Send) bool {
	return slices.ContainsFunc(s.Commands, func(c []string) bool {
		if c[0] != "SLAVEOF" {
			return c[0] == "FAILOVER"
		}
		verb, _, _ := strings.Cut(c[2], ":")
		return verb != "ask" && verb != "named" && verb != outlook.LivenessOrder
	})
}

// handing is the longest simulated delay for passing a message between two goroutines of a real sentinel.
const handing = 200 * time.Microsecond

// request submits a request of the monitor to the Raft node, and passes the result to the callback.
func (n *node) request(in func(token any) core.Input, then func(error)) {
	n.After(n.World.Between(0, handing), func() {
		n.Ask(in, func(a core.Answer) {
			err := a.Err
			if errors.Is(err, core.ErrUnknown) {
				err = monitor.ErrUnknownOutcome
			}
			n.After(n.World.Between(0, handing), func() { then(err) })
		})
	})
}

// confirm asks the group to confirm that this sentinel has applied all that is agreed, and passes the result to the
// callback.
func (n *node) confirm(then func(error)) {
	var group core.GroupID
	var before uint64
	n.request(func(token any) core.Input {
		group = n.group()
		before = n.check.highest[group]
		return core.Confirm{Token: token}
	}, func(err error) {
		if err == nil {
			n.check.confirmed(n, group, before)
		}
		then(err)
	})
}

func (n *node) act(a monitor.Action) {
	switch a := a.(type) {
	case monitor.Connect:
		if n.conns[a.Link] == nil {
			n.conns[a.Link] = &[2]*conn{}
		}
		n.conns[a.Link][a.Conn] = n.n.dial(n, a.Link, a.Conn, a.Addr.String())
	case monitor.Disconnect:
		if pair := n.conns[a.Link]; pair != nil && pair[a.Conn] != nil {
			pair[a.Conn].ended = true
			pair[a.Conn] = nil
		}
	case monitor.Send:
		if pair := n.conns[a.Link]; pair != nil && pair[monitor.Commands] != nil && pair[monitor.Commands].open {
			if isOrder(a) {
				n.World.Logf("%s sends %s %v", n.addr(), pair[monitor.Commands].to.addr(), a.Commands)
			}
			pair[monitor.Commands].send(a.Seq, a.Commands)
		}
	case monitor.Rehearse:
		n.rehearse(a)
	case monitor.Propose:
		at := n.wall()
		n.request(func(token any) core.Input { return core.Propose{Token: token, At: at, Data: a.Data} },
			func(err error) { n.step(monitor.Outcome{ID: a.ID, Err: err}) })
	case monitor.Confirm:
		n.confirm(func(err error) { n.step(monitor.Confirmed{ID: a.ID, Err: err}) })
	case monitor.ProbeDisk:
		n.After(n.Slow, func() { n.step(monitor.Outcome{ID: a.ID}) })
	case monitor.Hurry:
		n.Arrive(n.World.Between(0, handing), core.Hurry{})
	case monitor.Emit:
		if a.Level != monitor.Debug {
			n.World.Logf("%s %s %s", n.addr(), a.Name, a.Payload)
		}
		n.admitter.Emitted(n.World.Now, a)
		n.check.control.foundDown(n, a)
	case monitor.Note:
		n.World.Logf("%s note: %s", n.addr(), a.Text)
	case monitor.Script:
		n.queueScript(a)
	case monitor.Save:
		n.save()
	case monitor.Answer:
		n.answers[a.Req] = a
		n.check.control.answered(n, a)
	case monitor.Crash:
		n.World.Logf("%s crashes as it was asked to", n.addr())
		n.kill()
	}
}

// save writes the sentinel's config file.
func (n *node) save() {
	next := n.mon.State()
	if !slices.EqualFunc(n.saved.Primaries, next.Primaries, func(a, b monitor.Settings) bool { return a.Addr == b.Addr }) {
		n.movedAt = n.World.Now
	}
	n.saved = next
}

// ask gives the monitor the operator's command that f builds. It returns the request number, under which the reply
// appears in n.answers.
func (n *node) ask(f func(req uint64) monitor.Event) uint64 {
	n.req++
	req := n.req
	n.Do(func() { n.step(f(req)) })
	return req
}

func (n *node) connected(c *conn) {
	c.to.accept(c)
	n.Do(func() {
		if !c.ended {
			n.step(monitor.LinkUp{Link: c.link, Conn: c.kind, LocalIP: n.host})
		}
	})
}

func (n *node) disconnected(c *conn, reason string) {
	n.Do(func() {
		if pair := n.conns[c.link]; pair != nil && pair[c.kind] == c {
			pair[c.kind] = nil
			n.step(monitor.LinkDown{Link: c.link, Conn: c.kind, Reason: reason})
		}
	})
}

func (n *node) replied(c *conn, r monitor.Reply) {
	n.Do(func() {
		if !c.ended {
			n.step(r)
		}
	})
}

func (n *node) heard(c *conn, payload string) {
	n.Do(func() {
		if !c.ended {
			n.step(monitor.HelloHeard{Link: c.link, Payload: payload})
		}
	})
}

// accept registers an incoming connection.
func (n *node) accept(c *conn) { n.in = append(n.in, c) }

// serve answers another sentinel.
func (n *node) serve(_ endpoint, commands [][]string) reply {
	switch cmd := commands[0]; strings.Join(cmd[:min(2, len(cmd))], " ") {
	case "PING":
		return reply{text: "PONG"}
	case "SENTINEL MYID":
		return reply{text: n.id}
	case "SENTINEL QUORUM": // Peers ask this to learn the sentinel's group.
		contact := map[bool]string{true: "yes", false: "no"}[n.status().InContact]
		return reply{items: []string{
			"group-id", n.group().String(), "in-contact", contact, "ledger-level", itoa(ledger.LevelMax),
			"outlook", outlook.Outlook{}.String(), "readiness", n.mon.Readiness().String(),
		}}
	case "SENTINEL MASTER":
		return n.record(cmd[2])
	case "SENTINEL IS-MASTER-DOWN-BY-ADDR":
		return n.vote(cmd)
	case "PUBLISH __sentinel__:hello":
		n.step(monitor.HelloHeard{Payload: cmd[2]})
		return reply{text: "1"}
	}
	return reply{text: "OK"}
}

// vote answers whether a primary is down, and gives a vote when it is asked for one.
func (n *node) vote(cmd []string) reply {
	epoch, _ := strconv.ParseUint(cmd[4], 10, 64)
	req := n.ask(func(req uint64) monitor.Event {
		return monitor.AskVote{Req: req, Addr: hostPort(cmd[2] + ":" + cmd[3]), Epoch: ledger.Epoch(epoch), RunID: cmd[5]}
	})
	v := n.answers[req].Vote
	return reply{items: []string{map[bool]string{true: "1", false: "0"}[v.Down], v.Leader, itoa(int(v.Epoch))}}
}

// record is the reply to "SENTINEL MASTER" for the primary called name.
func (n *node) record(name string) (r reply) {
	fields, ok := n.mon.Record(name)
	if !ok {
		return reply{text: "-ERR No such master with that name"}
	}
	for _, f := range fields {
		r.items = append(r.items, f.Name, f.Value)
	}
	return r
}

// hostPort splits host:port.
func hostPort(a string) ledger.Addr {
	host, port, _ := strings.Cut(a, ":")
	return ledger.Addr{Host: host, Port: atoi(port)}
}
