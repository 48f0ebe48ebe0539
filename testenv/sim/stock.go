package sim

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor"
	"valkey/testenv/virtual"
)

// stock models a Valkey sentinel as seen from outside: it sends hellos, asks whether a primary is down, votes once per
// epoch, and promotes a replica when elected. It keeps no connections: a message either gets through or does not.
type stock struct {
	virtual.Process
	n     *network
	fleet *Fleet
	check *checker

	id   string
	at   string
	host string
	port int

	started   time.Duration
	epoch     ledger.Epoch
	primaries []*stockPrimary
	// in lists the connections from our sentinels.
	in []*conn
}

// stockPrimary is what a stock sentinel knows about one monitored primary.
type stockPrimary struct {
	name   string
	addr   string
	config ledger.Epoch
	quorum int

	// servers lists the primary and its replicas.
	servers []*stockServer
	peers   []*stockPeer

	// leader is the myid that this sentinel voted for in leaderEpoch.
	leader      string
	leaderEpoch ledger.Epoch
	// triedAt is when this sentinel last began a failover or voted for another's, plus a random delay.
	triedAt time.Duration
	step    stockStep
	stepAt  time.Duration
	began   time.Duration
	// electing is the epoch of this sentinel's failover.
	electing  ledger.Epoch
	candidate string
	// downSince is when the primary was found down, or 0 while it is up.
	downSince time.Duration
}

type stockStep uint8

const (
	stockIdle stockStep = iota
	stockElecting
	stockChoosing
	stockPromoting
)

// stockServer is a stock sentinel's last view of a server.
type stockServer struct {
	addr string
	// pingSince is when the oldest unanswered PING was sent, or 0 if there is none.
	pingSince time.Duration
	pingAt    time.Duration
	pongAt    time.Duration
	// infoAt is when INFO was last requested.
	infoAt time.Duration
	// seenAt is when INFO was last answered.
	seenAt  time.Duration
	helloAt time.Duration
	// roleSince is since when the server has had its current role.
	roleSince time.Duration
	// upSince is since when the server has named its current primary.
	upSince time.Duration
	// seen is a copy of the server's state at the last INFO.
	seen server
	// offset is the replication offset in the last INFO.
	offset int64
}

// stockPeer is another sentinel, of either kind.
type stockPeer struct {
	id, addr string
	pongAt   time.Duration
	pingAt   time.Duration
	helloAt  time.Duration
	askedAt  time.Duration
	down     bool
	// downAt is when the peer last answered whether the primary is down.
	downAt      time.Duration
	leader      string
	leaderEpoch ledger.Epoch
}

func (k *stock) addr() string   { return k.at }
func (k *stock) running() bool  { return k.Up }
func (k *stock) stopped() bool  { return k.Stopped }
func (k *stock) accept(c *conn) { k.in = append(k.in, c) }

// start starts the process from state, the content of its config file.
func (k *stock) start(id string, state monitor.State) {
	k.id = id
	k.epoch = state.CurrentEpoch
	k.primaries = nil
	for _, s := range state.Primaries {
		p := &stockPrimary{name: s.Name, addr: s.Addr.String(), config: s.ConfigEpoch, quorum: s.Quorum}
		k.meet(p, p.addr)
		for _, a := range s.Replicas {
			k.meet(p, a.String())
		}
		for _, o := range s.Sentinels {
			p.peers = append(p.peers, &stockPeer{id: o.ID, addr: o.Addr.String(), pongAt: k.World.Now})
		}
		k.primaries = append(k.primaries, p)
	}
	k.started = k.World.Now
	k.Begin()
	k.Every(100*time.Millisecond, k.tick)
}

// kill ends the process.
func (k *stock) kill() {
	k.End()
	in := k.in
	k.in = nil
	for _, c := range in {
		k.World.After(k.n.latency(), func() { c.end("reset") })
	}
}

// state returns the content of the sentinel's config file.
func (k *stock) state() monitor.State {
	s := monitor.State{ID: k.id, CurrentEpoch: k.epoch, Global: monitor.Global{Port: k.port}}
	for _, p := range k.primaries {
		x := monitor.Settings{
			Name: p.name, Addr: hostPort(p.addr), Quorum: p.quorum, DownAfter: k.fleet.Shape.DownAfter,
			FailoverTimeout: k.fleet.Shape.Timeout, ParallelSyncs: 1, ConfigEpoch: p.config, LeaderEpoch: p.leaderEpoch,
		}
		for _, v := range p.servers {
			if v.addr != p.addr {
				x.Replicas = append(x.Replicas, hostPort(v.addr))
			}
		}
		for _, o := range p.peers {
			x.Sentinels = append(x.Sentinels, monitor.KnownSentinel{ID: o.id, Addr: hostPort(o.addr)})
		}
		s.Primaries = append(s.Primaries, x)
	}
	return s
}

// meet adds the server at addr to p, unless it is known already.
func (k *stock) meet(p *stockPrimary, addr string) {
	if p.server(addr) != nil {
		return
	}
	now := k.World.Now
	v := &stockServer{addr: addr, pongAt: now, roleSince: now, upSince: now, pingSince: now}
	p.servers = append(p.servers, v)
}

func (p *stockPrimary) server(addr string) *stockServer {
	if i := slices.IndexFunc(p.servers, func(v *stockServer) bool { return v.addr == addr }); i >= 0 {
		return p.servers[i]
	}
	return nil
}

// answer returns the address that the sentinel reports for the named primary, or "" if it has none.
func (k *stock) answer(name string) string {
	if i := slices.IndexFunc(k.primaries, func(p *stockPrimary) bool { return p.name == name }); i >= 0 {
		return k.primaries[i].addr
	}
	return ""
}

func (k *stock) watches(addr string) bool {
	return slices.ContainsFunc(k.primaries, func(p *stockPrimary) bool { return p.server(addr) != nil })
}

// tick is the sentinel's timer, which runs ten times a second.
func (k *stock) tick() {
	for _, p := range k.primaries {
		for _, v := range p.servers {
			k.watch(p, v)
		}
		for _, o := range p.peers {
			k.mind(p, o)
		}
		k.judge(p)
		k.failover(p)
		k.correct(p)
	}
}

// call sends commands to an address, and runs the callback then with the reply inside this process.
func (k *stock) call(to string, then func(reply), commands ...[]string) {
	k.n.call(k, to, func(r reply) { k.Do(func() { then(r) }) }, commands...)
}

// watch sends a server the PING, INFO and hello that are due.
func (k *stock) watch(p *stockPrimary, v *stockServer) {
	now := k.World.Now
	if now-v.pingAt >= min(time.Second, k.fleet.Shape.DownAfter) {
		v.pingAt = now
		if v.pingSince == 0 {
			v.pingSince = now
		}
		k.call(v.addr, func(r reply) {
			if r.text == "PONG" {
				v.pongAt, v.pingSince = k.World.Now, 0
			}
		}, []string{"PING"})
	}
	period := 10 * time.Second
	if v.addr != p.addr && p.downSince != 0 || p.step != stockIdle || v.seenAt == 0 {
		period = time.Second
	}
	if now-v.infoAt >= period {
		v.infoAt = now
		k.look(p, v)
	}
	if now-v.helloAt >= 2*time.Second {
		v.helloAt = now
		k.call(v.addr, func(reply) {}, []string{"PUBLISH", monitor.HelloChannel, k.hello(p)})
	}
}

// look sends INFO to a server, and copies the server's state when the reply arrives.
func (k *stock) look(p *stockPrimary, v *stockServer) {
	s, ok := k.n.endpoints[v.addr].(*server)
	if !ok {
		return
	}
	k.call(v.addr, func(reply) {
		now := k.World.Now
		if v.seenAt == 0 || (v.seen.primary == "") != (s.primary == "") {
			v.roleSince = now
		}
		if v.seen.primary != s.primary {
			v.upSince = now
		}
		v.seen = *s
		v.offset = s.offset()
		v.seenAt = now
		if s.primary == "" && v.addr == p.addr {
			for _, r := range s.replicas {
				k.meet(p, r.addr())
			}
		}
	}, []string{"INFO"})
}

func (k *stock) hello(p *stockPrimary) string {
	a := hostPort(p.addr)
	return fmt.Sprintf("%s,%d,%s,%d,%s,%s,%d,%d", k.host, k.port, k.id, k.epoch, p.name, a.Host, a.Port, p.config)
}

// heard processes a hello, and adopts its primary address if the config epoch is higher.
func (k *stock) heard(hello string) {
	w := strings.Split(hello, ",")
	i := slices.IndexFunc(k.primaries, func(p *stockPrimary) bool { return p.name == w[4] })
	if i < 0 || w[2] == k.id {
		return
	}
	p, at := k.primaries[i], w[0]+":"+w[1]
	p.peers = slices.DeleteFunc(p.peers, func(o *stockPeer) bool { return o.addr == at && o.id != w[2] })
	j := slices.IndexFunc(p.peers, func(o *stockPeer) bool { return o.id == w[2] })
	if j < 0 {
		j = len(p.peers)
		p.peers = append(p.peers, &stockPeer{id: w[2], pongAt: k.World.Now})
	}
	p.peers[j].addr = at
	current, _ := strconv.ParseUint(w[3], 10, 64)
	config, _ := strconv.ParseUint(w[7], 10, 64)
	k.epoch = max(k.epoch, ledger.Epoch(current))
	if ledger.Epoch(config) > p.config {
		p.config = ledger.Epoch(config)
		if to := w[5] + ":" + w[6]; to != p.addr {
			k.switchTo(p, to)
		}
	}
}

func (k *stock) switchTo(p *stockPrimary, to string) {
	k.World.Logf("%s (stock) has %s at %s, config epoch %d", k.addr(), p.name, to, p.config)
	p.addr = to
	p.downSince = 0
	p.step = stockIdle
	k.meet(p, to)
	for _, v := range p.servers {
		v.roleSince = k.World.Now
		v.upSince = k.World.Now
		v.helloAt = 0
	}
	for _, o := range p.peers {
		o.down = false
	}
}

// mind sends another sentinel the PING, hello and down query that are due.
func (k *stock) mind(p *stockPrimary, o *stockPeer) {
	now := k.World.Now
	if now-o.pingAt >= time.Second {
		o.pingAt = now
		k.call(o.addr, func(reply) { o.pongAt = k.World.Now }, []string{"PING"})
	}
	if now-o.helloAt >= 2*time.Second {
		o.helloAt = now
		k.call(o.addr, func(reply) {}, []string{"PUBLISH", monitor.HelloChannel, k.hello(p)})
	}
	if now-o.downAt >= 5*time.Second {
		o.down, o.leader = false, ""
	}
	if p.downSince == 0 || now-o.askedAt < time.Second {
		return
	}
	o.askedAt = now
	who := "*"
	if p.step == stockElecting {
		who = k.id
	}
	a := hostPort(p.addr)
	k.call(o.addr, func(r reply) {
		if len(r.items) != 3 {
			return
		}
		o.down, o.downAt = r.items[0] == "1", k.World.Now
		if r.items[1] != "*" {
			o.leader, o.leaderEpoch = r.items[1], ledger.Epoch(atoi(r.items[2]))
		}
	}, []string{"SENTINEL", "IS-MASTER-DOWN-BY-ADDR", a.Host, itoa(a.Port), itoa(int(k.epoch)), who})
}

// judge marks the primary sdown, or up again.
func (k *stock) judge(p *stockPrimary) {
	v := p.server(p.addr)
	now := k.World.Now
	after := k.fleet.Shape.DownAfter
	down := v.pingSince != 0 && now-v.pingSince > after ||
		v.seenAt != 0 && v.seen.primary != "" && now-v.roleSince > after+20*time.Second
	switch {
	case !down:
		p.downSince = 0
	case p.downSince == 0:
		p.downSince = now
	}
}

// agreedDown tells whether a quorum finds the primary down.
func (k *stock) agreedDown(p *stockPrimary) bool {
	n := 0
	for _, o := range p.peers {
		if o.down {
			n++
		}
	}
	return p.downSince != 0 && n+1 >= p.quorum
}

// failover starts a failover if one is due, or advances the one in progress.
func (k *stock) failover(p *stockPrimary) {
	now, timeout := k.World.Now, k.fleet.Shape.Timeout
	switch p.step {
	case stockIdle:
		if k.agreedDown(p) && (p.triedAt == 0 || now-p.triedAt > 2*timeout) {
			k.epoch++
			p.electing = k.epoch
			p.began = now
			p.triedAt = now + k.World.Between(0, time.Second)
			for _, o := range p.peers {
				o.askedAt = 0
			}
			k.World.Logf("%s (stock) wants to be elected for %s at %d", k.addr(), p.name, k.epoch)
			k.enter(p, stockElecting)
		}
	case stockElecting:
		if k.elected(p) {
			k.enter(p, stockChoosing)
		} else if now-p.stepAt > min(10*time.Second, timeout) {
			k.enter(p, stockIdle)
		}
	case stockChoosing:
		if best := k.choose(p); best != nil {
			p.candidate = best.addr
			k.enter(p, stockPromoting)
			k.check.acted(act{
				name: p.name, from: p.addr, to: p.candidate, party: k.id, by: k.addr(), began: p.began, epoch: p.electing,
			})
			k.check.seized++
			k.call(best.addr, func(reply) {}, []string{"SLAVEOF", "NO", "ONE"})
			k.look(p, best)
		} else {
			k.enter(p, stockIdle)
		}
	case stockPromoting:
		k.promote(p)
	}
}

func (k *stock) enter(p *stockPrimary, step stockStep) { p.step, p.stepAt = step, k.World.Now }

// promote waits until the candidate is a primary, and then tells the other replicas to follow it.
func (k *stock) promote(p *stockPrimary) {
	v := p.server(p.candidate)
	switch {
	case v.seen.primary == "" && v.seenAt > p.stepAt:
		old := p.addr
		p.config = p.electing
		k.check.address(p.name, hostPort(p.candidate), p.config)
		k.switchTo(p, p.candidate)
		for _, o := range p.servers {
			if o.addr != p.addr && o.addr != old {
				k.follow(p, o)
			}
		}
	case k.World.Now-p.stepAt > k.fleet.Shape.Timeout:
		k.enter(p, stockIdle)
	}
}

// follow tells the server v to replicate from the primary.
func (k *stock) follow(p *stockPrimary, v *stockServer) {
	a := hostPort(p.addr)
	k.call(v.addr, func(reply) {}, []string{"SLAVEOF", a.Host, itoa(a.Port)})
	v.roleSince, v.upSince = k.World.Now, k.World.Now
}

// elected reports whether this sentinel has won the election. It votes for itself unless it has voted in this epoch.
func (k *stock) elected(p *stockPrimary) bool {
	if p.leaderEpoch < p.electing {
		p.leader, p.leaderEpoch = k.id, p.electing
	}
	votes := 0
	if p.leader == k.id && p.leaderEpoch == p.electing {
		votes++
	}
	for _, o := range p.peers {
		if o.leader == k.id && o.leaderEpoch == p.electing {
			votes++
		}
	}
	return votes >= max(p.quorum, (len(p.peers)+1)/2+1)
}

// choose returns the best replica to promote, or nil.
func (k *stock) choose(p *stockPrimary) *stockServer {
	now, after := k.World.Now, k.fleet.Shape.DownAfter
	var good []*stockServer
	for _, v := range p.servers {
		linkDown := time.Duration(0)
		if !v.seen.linkUp {
			linkDown = now - v.seen.linkSince
		}
		switch {
		case v.addr == p.addr, v.seenAt == 0, v.seen.primary == "", v.seen.priority == 0:
		case v.pingSince != 0 && now-v.pingSince > after, now-v.pongAt > 5*time.Second, now-v.seenAt > 5*time.Second:
		case linkDown > now-p.downSince+10*after:
		default:
			good = append(good, v)
		}
	}
	if len(good) == 0 {
		return nil
	}
	return slices.MinFunc(good, func(a, b *stockServer) int {
		return cmp.Or(cmp.Compare(a.seen.priority, b.seen.priority), cmp.Compare(b.offset, a.offset),
			cmp.Compare(a.seen.runID, b.seen.runID))
	})
}

// correct reconfigures replicas that have acted as a primary, or followed the wrong primary, for too long.
func (k *stock) correct(p *stockPrimary) {
	now, m := k.World.Now, p.server(p.addr)
	if p.step != stockIdle || p.downSince != 0 || m.seenAt == 0 || m.seen.primary != "" || now-m.seenAt > 20*time.Second {
		return
	}
	for _, v := range p.servers {
		switch {
		case v == m || v.seenAt == 0 || v.pingSince != 0 && now-v.pingSince > k.fleet.Shape.DownAfter:
		case v.seen.primary == "" && now-v.roleSince > 8*time.Second,
			v.seen.primary != "" && v.seen.primary != p.addr && now-v.upSince > k.fleet.Shape.Timeout:
			k.follow(p, v)
		}
	}
}

// serve answers another sentinel.
func (k *stock) serve(_ endpoint, commands [][]string) reply {
	cmd := commands[0]
	switch strings.Join(cmd[:min(2, len(cmd))], " ") {
	case "PING":
		return reply{text: "PONG"}
	case "PUBLISH __sentinel__:hello":
		k.heard(cmd[2])
		return reply{text: "1"}
	case "SENTINEL IS-MASTER-DOWN-BY-ADDR":
		return k.vote(cmd)
	case "SENTINEL MYID":
		return reply{text: k.id}
	case "SENTINEL MASTER":
		return k.record(cmd[2])
	case "SENTINEL QUORUM":
		return reply{text: "-ERR Unknown sentinel subcommand 'QUORUM'"}
	}
	return reply{text: "OK"}
}

// record is the reply to "SENTINEL MASTER" for the primary called name.
func (k *stock) record(name string) reply {
	i := slices.IndexFunc(k.primaries, func(p *stockPrimary) bool { return p.name == name })
	if i < 0 {
		return reply{text: "-ERR No such master with that name"}
	}
	p, flags := k.primaries[i], "master"
	if p.downSince != 0 {
		flags = "s_down," + flags
	}
	if p.step != stockIdle {
		flags += ",failover_in_progress"
	}
	a := hostPort(p.addr)
	return reply{items: []string{
		"ip", a.Host, "port", itoa(a.Port), "flags", flags, "config-epoch", itoa(int(p.config)),
		"num-other-sentinels", itoa(len(p.peers)), "quorum", itoa(p.quorum),
	}}
}

// vote answers whether a primary is down, and votes for the first that asks in an epoch.
func (k *stock) vote(cmd []string) reply {
	i := slices.IndexFunc(k.primaries, func(p *stockPrimary) bool { return p.addr == cmd[2]+":"+cmd[3] })
	if i < 0 {
		return reply{items: []string{"0", "*", "0"}}
	}
	p, epoch := k.primaries[i], ledger.Epoch(atoi(cmd[4]))
	who, at := "*", ledger.Epoch(0)
	if cmd[5] != "*" {
		k.epoch = max(k.epoch, epoch)
		if p.leaderEpoch < epoch && k.epoch <= epoch {
			p.leader, p.leaderEpoch = cmd[5], epoch
			if p.leader != k.id {
				p.triedAt = k.World.Now + k.World.Between(0, time.Second)
			}
		}
		who, at = p.leader, p.leaderEpoch
		if who == "" {
			who = "*"
		}
	}
	return reply{items: []string{map[bool]string{true: "1", false: "0"}[p.downSince != 0], who, itoa(int(at))}}
}
