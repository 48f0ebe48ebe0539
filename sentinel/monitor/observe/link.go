package observe

import (
	"cmp"
	"strings"
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/ledger"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

// endpoint is what a link leads to: a Server, its liveness connection, or a Sentinel.
type endpoint interface {
	// setup returns the first commands on a new connection.
	setup(env.Conn) [][]string
	// Renamed returns command with its name replaced as rename-command says for the other end.
	Renamed(command []string) []string
	// question returns the command that serves as PING.
	question() []string
	// authProblem returns the kind of warning to raise if the other end refuses the login.
	authProblem() *warning.Kind
	// pace returns how often the link should currently dial and PING.
	pace() pace
	// connected is called when a command connection has come up.
	connected()
	// ponged is called with each reply to PING. For a valid reply, gap is the time since the previous valid one; for any
	// other it is 0.
	ponged(text string, gap time.Duration)
	// touch schedules a re-evaluation of each monitored primary that uses the link.
	touch()
	// Users counts the monitored primaries that share the link.
	Users() int
	// Event emits one of Sentinel's events about the other end.
	Event(level env.Level, name, detail string)
}

// pace is the timing that an endpoint currently wants for its link's dials and PINGs.
type pace struct {
	// downAfter is the shortest down-after among the primaries that use the link.
	downAfter time.Duration
	// recoverWithin is the recovery time, after which a silent connection of any age is replaced; 0 means none.
	recoverWithin time.Duration
	// pingEvery is a shorter PING period, used while no PING is unanswered; 0 means none.
	pingEvery time.Duration
	// urgent makes the link redial at once and then every redialUrgent.
	urgent bool
	// crashDue is the time of an extra dial that tests whether the server has crashed; 0 means none.
	crashDue time.Duration
	// deposedAt is when the server was replaced as the primary, or 0. A silent connection from before then is closed even
	// if it is younger than MinLinkReconnectPeriod.
	deposedAt time.Duration
}

// Link keeps the connections to one instance up, PINGs it, and measures its silence. A server has two connections, one
// for commands and one for hellos; a sentinel has the first only.
//
// Silence begins with the oldest unanswered PING or when the command connection breaks, not with the last reply.
// Otherwise a client that kills the connection just before a PING would have the instance found down.
type Link struct {
	Addr     ledger.Addr
	Troubles Troubles

	// PingSince is when the instance began to owe a valid reply to PING; 0 if it owes none. [World.Resume] moves it on
	// by the length of a stall.
	PingSince time.Duration
	// LastPong is when the last reply to PING arrived, valid or not.
	LastPong time.Duration
	// LastGood is when the last valid reply to PING arrived: PONG, LOADING or "MASTERDOWN".
	LastGood time.Duration
	// LostAt is when the command connection broke; 0 while it is up.
	LostAt time.Duration

	// RefusedSince is when the port began to refuse every dial, and RefusedAt is when the last refused dial began. Both
	// are 0 unless the last dial was refused. If the first dial after a break is refused, RefusedSince is the time of the
	// break.
	RefusedSince, RefusedAt time.Duration

	env   *env.Env
	id    env.LinkID
	to    endpoint
	timer *env.Timer
	// conns is indexed by env.Conn.
	conns [2]connection
	// localIP is the local address of the command connection.
	localIP string
	pending map[uint64]func(Reply)
	// onPong is the method value l.pong, stored so that a PING does not allocate it again.
	onPong   func(Reply)
	lastPing time.Duration
	// lastHello is when the last message of any kind arrived on the hello channel.
	lastHello time.Duration
	// restUntil is the earliest time for a dial; see Rest.
	restUntil time.Duration
	// brokeAt is when the command connection broke, or a dial was reset by the peer. It is 0 once a later dial has ended
	// in any other way.
	brokeAt time.Duration
	// failedDialAt is when the last failed dial of the command connection began.
	failedDialAt time.Duration
	// lastReplied is the number of the last command that was answered. Commands with numbers below staleBelow were sent
	// before this process last stalled.
	lastReplied, staleBelow uint64
}

// connection is the state of one of a link's two connections.
type connection struct {
	// wanted is set while the connection is being dialled or is up.
	wanted bool
	// urgent is set if the connection was dialled in fast-redial mode; see pace.urgent.
	urgent bool
	up     bool
	// informed is set once INFO has been answered on this connection.
	informed bool
	// since is when the dial began or, once up is set, when the connection came up.
	since time.Duration
	// lastTry is when the last dial was due. It is kept when the connection closes, to pace the redials.
	lastTry time.Duration
}

// newLink makes a link. The instance's silence begins now, as if a PING had just been sent.
func newLink(e *env.Env, to endpoint, a ledger.Addr) *Link {
	l := &Link{
		Addr: a, PingSince: e.Now, LastPong: e.Now, LastGood: e.Now,
		env: e, id: env.LinkID(e.Number()), to: to, pending: map[uint64]func(Reply){},
	}
	l.timer, l.onPong = e.NewTimer(l.run), l.pong
	l.timer.Touch()
	return l
}

// Server returns the server that the link leads to, nil for a sentinel's link or a liveness connection.
func (l *Link) Server() *Server {
	s, _ := l.to.(*Server)
	return s
}

// Up reports whether commands can be sent.
func (l *Link) Up() bool { return l.conns[env.Commands].up }

// Ready reports whether all connections are up.
func (l *Link) Ready() bool { return l.Up() && (l.conns[env.PubSub].up || l.Server() == nil) }

// UpSince is when the command connection came up.
func (l *Link) UpSince() time.Duration { return l.conns[env.Commands].since }

// SubscribedSince is when the connection for hellos came up.
func (l *Link) SubscribedSince() time.Duration { return l.conns[env.PubSub].since }

// Answers reports whether the instance is connected, and has lately given a valid reply to PING.
func (l *Link) Answers() bool {
	return l.Up() && l.env.Now-l.LastGood <= contactFresh*l.env.Timings.PingPeriod
}

// Closed reports whether the instance has been forgotten.
func (l *Link) Closed() bool { return l.timer.Stopped() }

// Pending counts the commands that have no reply yet.
func (l *Link) Pending() int { return len(l.pending) }

// Full reports whether the limit of unanswered commands is reached. Commands that can wait are then not sent.
func (l *Link) Full() bool { return len(l.pending) >= pendingMax*l.to.Users() }

// Silence is how long the instance has owed an answer.
func (l *Link) Silence() time.Duration {
	if l.PingSince == 0 && l.Ready() {
		return 0
	}
	return l.env.Now - cmp.Or(l.PingSince, l.LastGood)
}

// Diagnose turns the error text why, from the other end, into a warning with a remedy. failure says what has failed.
func (l *Link) Diagnose(failure, why string) warning.Warning {
	kind, text := Cause(why, l.to.authProblem())
	return kind.With(failure, text)
}

// Review makes the link check in the current Step whether a dial or PING is due, because the wanted intervals (see
// [pace]) may have changed.
func (l *Link) Review() { l.timer.Touch() }

// Rest delays the first dial of a new link. The delay is short enough not to get the instance marked down.
func (l *Link) Rest() { l.restUntil = l.env.Now + min(restMax, l.to.pace().downAfter/4) }

// Reconnect closes the connections and makes them again at once: with other credentials, or to another address.
func (l *Link) Reconnect() {
	l.disconnect(env.Commands)
	l.disconnect(env.PubSub)
	l.redial()
}

// Connected records that the connection c is ready.
func (l *Link) Connected(c env.Conn, localIP string) {
	if !l.conns[c].wanted {
		return
	}
	l.conns[c].up, l.conns[c].since = true, l.env.Now
	if c == env.Commands {
		l.localIP = localIP
		l.LostAt = 0
		l.Troubles = Troubles{Subscribing: l.Troubles[Subscribing]}
		l.RefusedSince = 0
		l.RefusedAt = 0
		l.brokeAt = 0
		l.ping()
		l.to.connected()
	} else {
		l.lastHello = l.env.Now
		if l.Up() {
			l.note(Connecting, "")
		}
	}
	l.timer.Touch()
	l.to.touch()
}

// Disconnected records that the connection c has closed or could not be made, with the error why.
func (l *Link) Disconnected(c env.Conn, why string) {
	was := l.conns[c]
	switch {
	case !was.wanted:
		return
	case !was.up:
		l.to.Event(env.Debug, [...]string{"-cmd-link-reconnection", "-pubsub-link-reconnection"}[c], " #"+why)
		l.note(Connecting, why)
		if c == env.Commands {
			l.dialFailed(was.since, why)
		}
	case c == env.PubSub && strings.Contains(why, "refused: "):
		l.note(Subscribing, why)
	}
	l.lose(c)
	l.timer.Touch()
	// A failed dial to a sentinel changes nothing, so it does not wake the many primaries that may share the link.
	if was.up || l.Server() != nil {
		l.to.touch()
	}
}

// dialFailed updates RefusedSince and RefusedAt for a dial that started at began and failed with why. A refusal by the
// name server does not count as one by the instance.
func (l *Link) dialFailed(began time.Duration, why string) {
	switch refused := strings.HasSuffix(why, "connection refused") && !strings.Contains(why, "lookup "); {
	case !refused:
		l.RefusedSince, l.RefusedAt = 0, 0
	case l.brokeAt != 0:
		l.RefusedSince, l.RefusedAt = l.brokeAt, began
	default:
		l.RefusedSince, l.RefusedAt = cmp.Or(l.RefusedSince, l.env.Now), began
	}
	l.failedDialAt = began
	l.brokeAt = 0
	// A reset counts like a broken connection, since a dying process may close its listener last.
	if strings.HasSuffix(why, "connection reset by peer") {
		l.brokeAt = l.env.Now
	}
}

// Replied passes r to the callback of the Send with the number seq.
func (l *Link) Replied(seq uint64, r Reply) {
	if then := l.pending[seq]; then != nil {
		delete(l.pending, seq)
		l.lastReplied = seq
		then(r)
	}
}

// HeardHello records that a message has arrived on the hello channel, so the subscription works.
func (l *Link) HeardHello() {
	l.lastHello = l.env.Now
	l.note(Subscribing, "")
}

// note records the outcome of op in Troubles. why is the error text, or "" for success.
func (l *Link) note(op Operation, why string) {
	l.Troubles[op] = (warning.Warning{})
	if why != "" {
		l.Troubles[op] = l.Diagnose(failures[op], why)
	}
}

// send sends a command, or a transaction. then is not called if the connection breaks first.
func (l *Link) send(then func(Reply), commands ...[]string) {
	seq := l.env.Number()
	l.pending[seq] = then
	for n, c := range commands {
		commands[n] = l.to.Renamed(c)
	}
	l.env.Do(env.Send{Link: l.id, Seq: seq, Commands: commands})
}

// run is the link's timer callback: it dials missing connections, closes silent ones, and sends the PINGs that are due.
func (l *Link) run() {
	t, pace := &l.env.Timings, l.to.pace()
	if c := &l.conns[env.Commands]; !c.wanted && l.RefusedAt < pace.crashDue && l.timer.Due(pace.crashDue) {
		c.lastTry = 0
	}
	l.dial(env.Commands, pace.urgent)
	if l.Server() != nil {
		l.dial(env.PubSub, pace.urgent)
	}
	if l.Up() && l.PingSince != 0 {
		limit := max(l.PingSince, l.LastPong) + pace.downAfter/2
		if l.UpSince() >= pace.deposedAt {
			limit = max(limit, l.UpSince()+t.MinLinkReconnectPeriod)
		}
		if pace.recoverWithin != 0 {
			limit = min(limit, max(l.PingSince, l.LastPong, l.UpSince())+min(pace.recoverWithin, pace.downAfter/2))
		}
		l.expire(env.Commands, limit)
	}
	if l.conns[env.PubSub].up {
		l.expire(env.PubSub, max(l.conns[env.PubSub].since+t.MinLinkReconnectPeriod, l.lastHello+3*t.PublishPeriod))
	}
	if l.Up() && l.PingSince == 0 && pace.pingEvery != 0 && l.timer.Due(env.Beat(l.LastPong, pace.pingEvery)) {
		l.ping()
	}
	period := min(pace.downAfter, t.PingPeriod)
	if l.Up() && l.timer.Due(max(env.Beat(l.LastPong, period), l.lastPing+period/2)) {
		if !l.Full() {
			l.ping()
		}
		l.timer.At(l.env.Now + period/2)
	}
}

// dial starts to open the connection c if that is due. Each of the two connections has its own retry time, so one that
// breaks right after the other does not wait for the other's next try.
func (l *Link) dial(c env.Conn, urgent bool) {
	e := l.env
	conn := &l.conns[c]
	period := l.env.Timings.PingPeriod
	if conn.up || l.Addr.Port == 0 || l.restUntil != 0 && !l.timer.Due(l.restUntil) {
		return
	}
	if c == env.Commands && urgent {
		period = min(period, redialUrgent)
		if !conn.urgent {
			// An ordinary dial in progress is cancelled, since the kernel would retry it only after seconds.
			l.disconnect(c)
		}
	}
	if conn.lastTry != 0 && !l.timer.Due(conn.lastTry+period) {
		return
	}
	conn.lastTry = e.Now
	l.timer.At(e.Now + period)
	if conn.wanted {
		return
	}
	if c == env.Commands && e.Global.ResolveHostnames && !hosts.IsAddress(l.Addr.Host) {
		e.Do(env.Resolve{Host: l.Addr.Host})
	}
	conn.wanted = true
	conn.urgent = urgent
	conn.since = e.Now
	_, isSentinel := l.to.(*Sentinel)
	e.Do(env.Connect{Link: l.id, Conn: c, Addr: l.Addr, Setup: l.to.setup(c), Sentinel: isSentinel, Urgent: urgent})
}

// redial makes the link dial its missing connections at once.
func (l *Link) redial() {
	l.conns[env.Commands].lastTry, l.conns[env.PubSub].lastTry = 0, 0
	l.timer.Touch()
}

// expire closes the connection c once the time limit has passed. The caller derives limit from when c was last heard.
func (l *Link) expire(c env.Conn, limit time.Duration) {
	if l.timer.Due(l.env.Patient(limit + env.Resolution)) {
		l.disconnect(c)
		l.to.touch()
		l.timer.At(l.env.Now)
	}
}

func (l *Link) disconnect(c env.Conn) {
	if l.conns[c].wanted {
		l.env.Do(env.Disconnect{Link: l.id, Conn: c})
		l.lose(c)
	}
}

func (l *Link) lose(c env.Conn) {
	if c == env.Commands && l.Up() {
		l.LostAt, l.PingSince = l.env.Now, cmp.Or(l.PingSince, l.env.Now)
		l.brokeAt = l.env.Now
		clear(l.pending)
	}
	l.conns[c] = connection{lastTry: l.conns[c].lastTry}
}

func (l *Link) ping() {
	l.lastPing, l.PingSince = l.env.Now, cmp.Or(l.PingSince, l.env.Now)
	l.send(l.onPong, l.to.question())
}

// pong handles a reply to PING. Any reply shows that the link works; a valid one also shows that the instance does.
func (l *Link) pong(r Reply) {
	now := l.env.Now
	gap := time.Duration(0)
	text := strings.TrimPrefix(r.Text, "-")
	why := r.Text
	l.LastPong = now
	isValid := strings.HasPrefix(text, "PONG") || strings.HasPrefix(text, "LOADING") ||
		strings.HasPrefix(text, "MASTERDOWN")
	if s := l.Server(); isValid || s != nil && s.explains(text) {
		gap = max(now-l.LastGood, 1)
		why = ""
		l.LastGood = now
		l.PingSince = 0
	}
	l.note(Pinging, why)
	l.to.ponged(text, gap)
	l.timer.Touch()
}
