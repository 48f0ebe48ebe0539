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

// endpoint is what a link leads to: a Server, or a Sentinel.
type endpoint interface {
	// setup returns the first commands on a new connection.
	setup(env.Conn) [][]string
	// Renamed puts in the name by which the other end knows a command.
	Renamed(command []string) []string
	// authProblem is what is wrong if the other end refuses the login.
	authProblem() *warning.Kind
	// pace says how the link is to be kept up at the moment.
	pace() pace
	// connected is called when a command connection has come up.
	connected()
	// ponged is called with each answer to PING; gap is how long no valid one had come, 0 if this is not valid.
	ponged(text string, gap time.Duration)
	// touch has the primaries that use the link looked at.
	touch()
	// Users counts the primaries that use the link.
	Users() int
	// Event emits one of Sentinel's events about the other end.
	Event(level env.Level, name, detail string)
}

// pace is what an endpoint asks of its link.
type pace struct {
	downAfter time.Duration // the shortest of the primaries that use it
	pingEvery time.Duration // a shorter period for PINGs while all are answered; 0: none
	urgent    bool          // redial at once and often
	crashDue  time.Duration // a dial is due then, whatever the period; 0: none
	deposedAt time.Duration // a silent connection from before then is given up however young it is
}

// Link keeps the connections to one instance up, PINGs it, and measures its silence. A server has two connections, one
// for commands and one for hellos; a sentinel has the first only.
//
// Silence begins with the oldest unanswered PING or when the command connection breaks, not with the last reply.
// Otherwise a client that kills the connection just before a PING would have the instance found down.
type Link struct {
	Addr     ledger.Addr
	Troubles Troubles

	PingSince time.Duration // the instance has owed a valid answer since then; 0 if it owes none
	LastPong  time.Duration // any answer to PING
	LastGood  time.Duration // a valid one
	LostAt    time.Duration // the command connection broke; 0 while it is up

	// Every dial since RefusedSince was refused, and the last of them began at RefusedAt; both are 0 otherwise. If the
	// first dial after a break is refused, the port counts as closed from the break on.
	RefusedSince, RefusedAt time.Duration

	env       *env.Env
	id        env.LinkID
	to        endpoint
	timer     *env.Timer
	conns     [2]connection // by env.Conn
	localIP   string        // the near end of the command connection
	pending   map[uint64]func(Reply)
	onPong    func(Reply) // pong, bound once
	lastPing  time.Duration
	lastHello time.Duration // any message on the hello channel
	restUntil time.Duration // no dial is made before then
	brokeAt   time.Duration // the command connection broke, or a dial was reset; 0 once a dial has ended otherwise
}

// connection is one of a link's.
type connection struct {
	wanted   bool // it is being made, or up
	urgent   bool // it was dialled in that mode
	up       bool
	informed bool          // an INFO was answered on it
	since    time.Duration // it has been wanted, or up
	lastTry  time.Duration // to make it; this outlives the connection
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

// Server returns the server that the link leads to, nil for a sentinel's link.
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

// Answers reports whether the instance is in contact.
func (l *Link) Answers() bool {
	return l.Up() && l.env.Now-l.LastGood <= contactFresh*l.env.Timings.PingPeriod
}

// Closed reports whether the instance has been forgotten.
func (l *Link) Closed() bool { return l.timer.Stopped() }

// Pending counts the commands that have no reply yet.
func (l *Link) Pending() int { return len(l.pending) }

// Full reports whether so much is unanswered that nothing is sent that can wait.
func (l *Link) Full() bool { return len(l.pending) >= pendingMax*l.to.Users() }

// Silence is how long the instance has owed an answer.
func (l *Link) Silence() time.Duration {
	if l.PingSince == 0 && l.Ready() {
		return 0
	}
	return l.env.Now - cmp.Or(l.PingSince, l.LastGood)
}

// Diagnose words an error that came from the other end.
func (l *Link) Diagnose(failure, why string) warning.Warning {
	kind, text := Cause(why, l.to.authProblem())
	return kind.With(failure, text)
}

// Review has the link looked at in this Step, as its pace may have changed.
func (l *Link) Review() { l.timer.Touch() }

// Rest puts off the first dial of a new link, by too little for the instance to be found down.
func (l *Link) Rest() { l.restUntil = l.env.Now + min(restMax, l.to.pace().downAfter/4) }

// Reconnect closes the connections and makes them again at once: with other credentials, or to another address.
func (l *Link) Reconnect() {
	l.disconnect(env.Commands)
	l.disconnect(env.PubSub)
	l.redial()
}

// Connected takes in that a connection is ready.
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

// Disconnected takes in that a connection is closed, or could not be made.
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
	if was.up || l.Server() != nil { // a failed dial of a sentinel is no news to the many primaries that share it
		l.to.touch()
	}
}

// dialFailed notes whether the other end has refused a dial that began at a time. A name server's refusal is not that.
func (l *Link) dialFailed(began time.Duration, why string) {
	switch refused := strings.HasSuffix(why, "connection refused") && !strings.Contains(why, "lookup "); {
	case !refused:
		l.RefusedSince, l.RefusedAt = 0, 0
	case l.brokeAt != 0:
		l.RefusedSince, l.RefusedAt = l.brokeAt, began
	default:
		l.RefusedSince, l.RefusedAt = cmp.Or(l.RefusedSince, l.env.Now), began
	}
	l.brokeAt = 0
	if strings.HasSuffix(why, "connection reset by peer") { // A dying process may close its listener last.
		l.brokeAt = l.env.Now
	}
}

// Replied takes in the answer to a Send.
func (l *Link) Replied(seq uint64, r Reply) {
	if then := l.pending[seq]; then != nil {
		delete(l.pending, seq)
		then(r)
	}
}

// HeardHello takes in that the hello channel works.
func (l *Link) HeardHello() {
	l.lastHello = l.env.Now
	l.note(Subscribing, "")
}

// note records how an operation went: "" is well.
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

// run keeps the connections and the PINGs going.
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

// dial begins to make a connection when that is due. Each of the two has its own clock: one that breaks right after
// the other must not wait for the other's next try.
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
			l.disconnect(c) // the kernel retries an ordinary dial only after seconds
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
	e.Do(env.Connect{Link: l.id, Conn: c, Addr: l.Addr, Setup: l.to.setup(c), Sentinel: l.Server() == nil, Urgent: urgent})
}

// redial has missing connections made at once.
func (l *Link) redial() {
	l.conns[env.Commands].lastTry, l.conns[env.PubSub].lastTry = 0, 0
	l.timer.Touch()
}

// expire closes a connection that looks alive and stays silent past a limit.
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
	l.send(l.onPong, []string{"PING"})
}

// pong takes in an answer to PING. Any answer shows that the link works, a valid one that the instance does.
func (l *Link) pong(r Reply) {
	now := l.env.Now
	gap := time.Duration(0)
	text := strings.TrimPrefix(r.Text, "-")
	why := r.Text
	l.LastPong = now
	if strings.HasPrefix(text, "PONG") || strings.HasPrefix(text, "LOADING") || strings.HasPrefix(text, "MASTERDOWN") {
		gap = max(now-l.LastGood, 1)
		why = ""
		l.LastGood = now
		l.PingSince = 0
	}
	l.note(Pinging, why)
	l.to.ponged(text, gap)
	l.timer.Touch()
}
