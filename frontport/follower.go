package frontport

import (
	"context"
	"crypto/tls"
	"math"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"valkey/frontport/core"
	"valkey/frontport/core/discovery"
	"valkey/internal/names"
	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
	"valkey/sentinel/link"
)

// route says where to forward clients. When the primary changes, the follower ends the route and publishes a new one.
type route struct {
	// primary is the primary's host:port, or "" while none is known.
	primary string
	// why explains why no primary is known, if primary is "".
	why string
	// hangsUp is set if none will come, as for a removed shard. Clients are then closed without a reply, on which cluster
	// libraries ask another node.
	hangsUp bool
	// ctx ends when another route replaces this one.
	ctx context.Context
	end context.CancelFunc

	// support says whether the primary supports sessions that survive a failover. It is nil until the dispatcher has asked
	// the primary.
	support atomic.Pointer[support]
	// isRelayed is set while the primary's last answer is that it supports none. Its clients' TLS then passes through.
	isRelayed atomic.Bool
	// refusedLinkAt is when the primary last refused a multiplexed connection as unsupported, or nil if it never has.
	refusedLinkAt atomic.Pointer[time.Time]
	// isAdapted is set once it has done so during a move. The front port then keeps the sessions by itself.
	isAdapted atomic.Bool
	// isHeld is set while the sentinels prepare the hand-over of such a primary.
	isHeld atomic.Bool
	// hasMetStranger is set once a server at that address has denied being of the port's removed shard.
	hasMetStranger atomic.Bool
}

// Sequence numbers of the commands sent to a sentinel: the login, the queries of one round, and a check-in. While a
// stock or older sentinel drives a failover, its reply to "SENTINEL MASTER", which has the epoch, still shows the old
// primary. So the address is queried separately, before and after the epoch; equal answers show that address and epoch
// belong together.
const (
	askLogin = iota
	askShards
	askRoster
	askBefore
	askEpoch
	askAfter
	askStamp
)

// source is an address at which a sentinel is asked.
type source struct {
	Address
	// number identifies its connections in follower.links.
	number uint64
	// roster came with its last answer. It is empty for a stock or older sentinel.
	roster checkin.Roster
	dialogue
}

// dialogue is the state of the connections to one sentinel.
type dialogue struct {
	// dialled says, for each link.Role, whether that connection is up or being made.
	dialled [2]bool
	// up is set while the command connection is established.
	up      bool
	askedAt time.Time
	// asked is the primary that the last round was about, and shardID the ID of its shard by the sentinel's record.
	asked   shardlist.Named
	shardID string
	// shards is the sentinel's last list of a cluster's ports, or nil.
	shards *shardlist.Ports
	// shardsRefusal explains why the sentinel sent no list to a port that needs one.
	shardsRefusal string
	// standIn is zero unless the leader is to ask about that shard, in place of the first.
	standIn shardlist.Named
	// asking is set while a polling round or a check-in awaits its replies.
	asking bool
	// isCheckingIn is set if that is a check-in.
	isCheckingIn bool
	// isPolled is set if the sentinel takes no check-ins. It is asked only once on a connection, to spare its logs.
	isPolled bool
	// again requests another round, because a Pub/Sub event has arrived since the current one began.
	again bool
	// fleet has the settings that the sentinel has last reported on this connection.
	fleet core.Fleet
	// namedServers is its last list of the servers that go by host names; see members.
	namedServers string

	// before, epoch and refusal collect the replies of the current round: the first address, the config epoch, and the
	// first error.
	before  string
	epoch   uint64
	refusal string
	// offered is the roster of the current round.
	offered checkin.Roster
	// held is the primary for which the sentinel has announced a hold, or "". heldAt is when it first has.
	held   string
	heldAt time.Time
	// pausesAt is when its roster last had Pauses.
	pausesAt time.Time
}

// follower keeps the route (the current primary's address) up to date by asking every sentinel, whenever a check-in
// shows a change. One that takes none is polled: periodically, and at once when it announces a new primary. One
// goroutine runs it; any goroutine may read the route and the contact.
type follower struct {
	port    *port
	options *Options
	log     zerolog.Logger
	// moved is called after a route has been replaced.
	moved func(old *route)
	links *link.Links
	// access is the one that the sources were last made for.
	access *Access
	// sources has one element per address at which a sentinel is asked.
	sources []*source
	// numbered is the number of the newest source.
	numbered uint64
	route    atomic.Pointer[route]

	tracker discovery.Tracker
	memory  memory
	contact atomic.Pointer[discovery.Contact]

	// shards is used only by the leader. shard is the one that a cluster's port asks about, or zero while none is known.
	shards discovery.Shards
	shard  shardlist.Named
	// isRemoved is set if the port's own shard has been removed. The route then never leads to shard.
	isRemoved bool
	// routed becomes shard once the route leads there.
	routed atomic.Pointer[shardlist.Named]

	// logged is the group whose members the log has last named.
	logged checkin.Fleet

	// timeouts follow from the options and the sentinels' settings.
	timeouts atomic.Pointer[core.Timeouts]
	// isMoving is set while the fleet has an old server.
	isMoving atomic.Bool
	// oldServerPauses is set if a sentinel has just announced checkin.Roster.Pauses.
	oldServerPauses atomic.Bool

	names   names.Book
	members members

	// tls is the configuration that renewTLS has last loaded, or nil.
	tls       atomic.Pointer[tls.Config]
	renewedAt time.Time
	// tlsTrouble is the error from the last loading of the certificate files, or "".
	tlsTrouble      string
	hasWarnedOfWait bool
}

func newFollower(ctx context.Context, p *port, moved func(old *route)) *follower {
	o := &p.options
	f := &follower{options: o, log: o.Log, moved: moved, members: members{}, port: p}
	f.memory = memory{folders: o.StateFolders, log: o.Log, unwritten: make(chan memo, 1)}
	f.contact.Store(&discovery.Contact{Known: len(o.Sentinels)})
	f.names.Warn = func(address string) { f.log.Warn().Str("peer", address).Msg(names.Warning) }
	f.links = link.New(link.Dialer{Names: &f.names})
	f.followAccess()
	f.setTimeouts(core.Fleet{})
	f.publish(ctx)
	return f
}

// run follows the sentinels until ctx ends.
func (f *follower) run(ctx context.Context) {
	defer f.links.Close()
	ticks := time.NewTimer(untilBeat(askPeriod))
	defer ticks.Stop()
	for f.tend(); ; f.publish(ctx) {
		f.publishHold()
		f.publishShard()
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			ticks.Reset(untilBeat(askPeriod))
			f.tend()
			f.remember()
			f.publishContact()
			f.learnMembers()
			if time.Since(f.renewedAt) >= renewEvery { // relay.encrypt may need the certificates at any time.
				f.renewTLS()
			}
		case e := <-f.links.Events():
			if f.links.Take(e) {
				f.take(e)
				f.setSources(f.tracker.Addresses())
			}
		}
		f.reviewShards()
	}
}

// followAccess takes up a changed Access. Connections to sentinels that are still listed stay logged in.
func (f *follower) followAccess() {
	next := f.options.access()
	if next == f.access {
		return
	}
	continues := f.access == nil && f.options.Continues
	f.access = next
	file := fileFor(f.options.Name, next.Sentinels)
	if file == f.memory.last.file {
		return
	}
	if f.port.distance > 0 { // The first port has chosen the fleet, and keeps it for the next start.
		f.memory.last.file = file
		fleet := *f.port.cluster.fleet.Load()
		fleet.Servers = nil
		f.tracker.Continue(next.Sentinels, fleet, f.port.now())
		f.logged = fleet
		return
	}
	learned := f.memory.load(file)
	if continues || f.options.PrefersLearned {
		f.tracker.Continue(next.Sentinels, learned.Fleet, f.port.now())
	} else {
		f.tracker.Start(next.Sentinels, learned.Fleet, f.port.now())
	}
	f.tracker.Recall(learned.Lookups)
	f.logged = checkin.Fleet{}
}

// setSources dials and drops sources, so that there is one for each of the addresses.
func (f *follower) setSources(addresses []Address) {
	f.sources = slices.DeleteFunc(f.sources, func(s *source) bool {
		if slices.Contains(addresses, s.Address) {
			return false
		}
		f.hangUp(s)
		return true
	})
	for _, a := range addresses {
		if !slices.ContainsFunc(f.sources, func(s *source) bool { return s.Address == a }) {
			f.numbered++
			s := &source{Address: a, number: f.numbered}
			f.sources = append(f.sources, s)
			f.dial(s, link.Commands)
		}
	}
}

// tend dials missing connections, drops sentinels that do not answer, and polls the others.
func (f *follower) tend() {
	f.followAccess()
	f.followShard()
	for _, s := range f.sources {
		f.noteLookup(s)
	}
	f.tracker.Tick(f.port.now())
	f.setSources(f.tracker.Addresses())
	for _, s := range f.sources {
		if s.asking && time.Since(s.askedAt) > answerMax+s.roster.Hold()-checkin.HoldMin {
			f.lose(s, "does not answer")
		}
		if s.isCheckingIn && s.asked != f.targetAt(s) { // A check-in about the former shard may be held for seconds.
			f.hangUp(s)
		}
		if !s.dialled[link.Commands] {
			f.dial(s, link.Commands)
		}
		// A sentinel that refuses the subscription is only polled, so subscribing is tried once per command connection.
		if s.isPolled && !s.dialled[link.PubSub] {
			f.dial(s, link.PubSub, append(f.access.login(), []string{"SUBSCRIBE", "+switch-master", "+promoted-slave"})...)
		}
		f.ask(s)
	}
}

func (f *follower) dial(s *source, role link.Role, setup ...[]string) {
	s.dialled[role] = true
	f.renewTLS()
	f.links.Connect(link.Target{Link: s.number, Role: role, Host: s.Host, Port: s.Port, Setup: setup})
}

// renewTLS makes the next connection use the current certificate files, and logs any new error with them.
func (f *follower) renewTLS() {
	if f.options.TLS == nil {
		return
	}
	config, err := f.currentTLS()
	f.links.SetDialer(link.Dialer{TLS: config, Names: &f.names})
	f.tls.Store(config)
	f.renewedAt = time.Now()
	f.tlsTrouble = reportTLS(f.log, f.tlsTrouble, err)
}

// currentTLS leaves the files to the first port's follower, since only one goroutine may load them.
func (f *follower) currentTLS() (*tls.Config, error) {
	if f.port.distance > 0 {
		return f.port.cluster.service.ports()[0].follower.tls.Load(), nil
	}
	return f.access.TLS()
}

// lose closes the connections to s; tend dials them again.
func (f *follower) lose(s *source, why string) {
	f.hangUp(s)
	f.note(s, why)
}

func (f *follower) hangUp(s *source) {
	f.links.Disconnect(s.number, link.Commands)
	f.links.Disconnect(s.number, link.PubSub)
	s.dialogue = dialogue{}
}

// note records why s names no primary, and logs that unless its last poll has failed too.
func (f *follower) note(s *source, trouble string) {
	f.noteLookup(s)
	if f.tracker.Lose(s.Address, trouble, f.port.now()) {
		f.log.Warn().Stringer("sentinel", s.Address).Str("cause", trouble).Msg("A sentinel does not name the primary")
	}
}

func (f *follower) noteLookup(s *source) { f.tracker.Resolve(s.Address, f.names.Addresses(s.String())) }

// ask begins a polling round with s, unless one is under way.
func (f *follower) ask(s *source) {
	if !s.up || s.asking {
		return
	}
	s.asking = true
	s.again = false
	s.askedAt = time.Now()
	s.refusal = ""
	s.offered = checkin.Roster{}
	s.asked = f.targetAt(s)
	if f.isLeader() {
		f.askForShards(s)
	}
	if !s.isPolled {
		f.links.Send(s.number, askRoster, [][]string{{"SENTINEL", "FRONT", s.asked.Name}})
	}
	address := [][]string{{"SENTINEL", "GET-MASTER-ADDR-BY-NAME", s.asked.Name}}
	f.links.Send(s.number, askBefore, address)
	f.links.Send(s.number, askEpoch, [][]string{{"SENTINEL", "MASTER", s.asked.Name}})
	f.links.Send(s.number, askAfter, address)
}

// take handles an event from a connection to a sentinel.
func (f *follower) take(e link.Event) {
	s := f.sources[slices.IndexFunc(f.sources, func(s *source) bool { return s.number == e.Link })]
	switch {
	case e.Role == link.PubSub && e.Kind == link.Down:
		s.dialled[link.PubSub] = strings.Contains(e.Text, "subscription is refused")
	case e.Role == link.PubSub:
		if e.Kind == link.Up || strings.Contains(e.Text, f.targetAt(s).Name) {
			s.again = true
			f.ask(s)
		}
	case e.Kind == link.Down:
		f.lose(s, e.Text)
	case e.Kind == link.Up:
		s.up = true
		f.links.Send(e.Link, askLogin, f.access.login())
		f.ask(s)
	default:
		f.answered(s, e)
	}
}

// answered handles a sentinel's reply to one command.
func (f *follower) answered(s *source, e link.Event) {
	address := ""
	why, refused := strings.CutPrefix(e.Text, "-")
	if refused && s.refusal == "" {
		s.refusal = why
	}
	if len(e.Items) == 2 {
		address = net.JoinHostPort(e.Items[0], e.Items[1])
	}
	switch e.Seq {
	case askLogin:
		// Other errors are ignored: a sentinel that needs no password also rejects AUTH.
		if strings.HasPrefix(why, "WRONGPASS") {
			f.lose(s, why)
		}
		s.refusal = ""
	case askShards:
		f.readShards(s, e)
	case askRoster:
		s.offered, _ = checkin.ParseRoster(e.Text)
		s.refusal = s.shardsRefusal // If the other queries pass, the sentinel is polled.
	case askStamp:
		f.checkedIn(s, e.Text)
	case askBefore:
		s.before = address
	case askEpoch:
		f.readRecord(s, e.Items)
	case askAfter:
		f.conclude(s, address)
	}
}

// readRecord parses the reply to "SENTINEL MASTER". A malformed number counts as 0, so such an epoch ranks last.
func (f *follower) readRecord(s *source, items []string) {
	text := func(field string) string {
		for pair := range slices.Chunk(items, 2) {
			if len(pair) == 2 && pair[0] == field {
				return pair[1]
			}
		}
		return ""
	}
	number := func(field string) uint64 {
		n, _ := strconv.ParseUint(text(field), 10, 64)
		return n
	}
	s.epoch = number("config-epoch")
	s.shardID = text("shard-id")
	if len(items) == 0 {
		return
	}
	milliseconds := func(field string) time.Duration {
		return time.Duration(min(number(field), math.MaxInt32)) * time.Millisecond
	}
	s.namedServers = text("named-servers")
	f.isMoving.Store(text("move-from") != "")
	s.fleet.IsStrict = number("min-sync-replicas") > 0
	s.fleet.DownAfter = milliseconds("down-after-milliseconds")
	s.fleet.RecoverWithin = milliseconds("recover-within-milliseconds")
	f.setTimeouts(s.fleet)
}

// setTimeouts derives the timeouts from a sentinel's settings. Where the others differ, the largest value counts, so
// that the result does not depend on who has answered last.
func (f *follower) setTimeouts(fleet core.Fleet) {
	for _, s := range f.sources {
		fleet.IsStrict = fleet.IsStrict || s.fleet.IsStrict
		fleet.DownAfter = max(fleet.DownAfter, s.fleet.DownAfter)
		fleet.RecoverWithin = max(fleet.RecoverWithin, s.fleet.RecoverWithin)
	}
	t := fleet.Timeouts(f.options.Wait, f.options.WaitIsSet)
	t.SetLinger(f.options.Linger)
	f.timeouts.Store(&t)
	if f.options.KeepSessions && fleet.IsStrict && t.Wait <= fleet.DownAfter && !f.hasWarnedOfWait {
		f.hasWarnedOfWait = true
		f.log.Warn().Stringer("wait", f.options.Wait).Stringer("down_after", fleet.DownAfter).
			Msg("A failover may outlast --wait-milliseconds, and fail clients that wait for it. Raise that option")
	}
}

// conclude ends a polling round, whose last query returned address. The sentinel's view is updated only if the first
// query returned the same address.
func (f *follower) conclude(s *source, address string) {
	isOutdated, wasStandIn := s.asked != f.targetAt(s), s.standIn != shardlist.Named{}
	switch s.asking = false; {
	case isOutdated, f.findStandIn(s):
		s.again = true
	case s.refusal != "":
		f.note(s, s.refusal)
	case address == "":
		f.note(s, "names no address")
	case s.asked.ID != "" && s.shardID != s.asked.ID:
		f.note(s, "watches another shard under the name "+s.asked.Name)
	case address == s.before:
		s.roster, s.isPolled = s.offered, s.offered.Stamp == ""
		s.noteHold(address)
		answer := discovery.Answer{Primary: address, Epoch: s.epoch, Shard: s.shardID, Shards: s.shards, Roster: s.roster}
		if f.tracker.Hear(s.Address, answer, f.port.now()) {
			f.logAnswer(s.Address, address)
		}
		f.publishContact()
		if !s.isPolled && !wasStandIn { // After a stand-in, the next tick asks about the first shard again.
			f.checkIn(s)
		}
	default:
		s.again = s.again || !s.isPolled
	}
	if s.again {
		f.ask(s)
	}
}

// publish replaces f.route, the destination of new connections, if the sentinels' views yield another primary, or
// another reason for having none.
func (f *follower) publish(ctx context.Context) {
	old := f.route.Load()
	if old == nil {
		old = &route{end: func() {}}
	}
	next := f.nextRoute(old)
	if next.primary == old.primary && next.why == old.why {
		return
	}
	next.ctx, next.end = context.WithCancel(ctx)
	old.end() // The old route ends first, so that two routes are never alive at once.
	f.route.Store(next)
	if old.ctx != nil {
		f.moved(old)
		f.publishContact()
	}
	switch {
	case next.hangsUp:
		f.log.Warn().Msg("The shard of this port has been removed, and no longer answers; the port closes its clients")
	case next.primary == "":
		return
	default:
		f.log.Warn().Str("primary", next.primary).Msg("Forwarding to a new primary")
	}
	if f.options.HasFleet != nil {
		f.options.HasFleet.Store(true)
	}
}
