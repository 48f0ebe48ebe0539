package rehearsal

import (
	"cmp"
	"slices"
	"strings"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// purpose says why a failover needs one of the commands that a [visit] tests, and so what its refusal would mean.
type purpose uint8

const (
	// A refused login means nothing by itself: the server may admit the sentinel without AUTH, and the sentinel's regular
	// connections ignore that refusal too.
	forLogin purpose = iota
	// A refusal means that the server would take no order to change its role.
	forPromotion
	// A refusal means that on a new connection the sentinel could not PING the server or subscribe to its hellos.
	forWatching
	// A refusal means that the primary cannot be told to hand over.
	forHandOver
)

// step is one command of a visit, the test connection that checks whether a server would accept failover commands.
type step struct {
	purpose purpose
	words   []string
}

// The commands of a visit, which tests whether a server would accept a failover's commands. It first runs an empty
// transaction, and then begins a second one that is discarded when the connection closes. The commands in promotion and
// handOver are sent only after the server has answered QUEUED. A server checks names and permissions when it queues a
// command, so it refuses these as it would refuse the real ones. Even if they ran, their arguments would change no role
// and close no client.
var (
	transactions = []step{
		{forPromotion, []string{"MULTI"}},
		{forPromotion, []string{"EXEC"}},
		{forPromotion, []string{"MULTI"}},
		{forWatching, []string{"PING"}},
	}
	promotion = []step{
		{forPromotion, []string{"SLAVEOF", "rehearsal", "only"}},
		{forPromotion, []string{"CONFIG", "REWRITE"}},
		{forPromotion, []string{"CLIENT", "KILL", "TYPE", "rehearsal"}},
		{forWatching, []string{"SUBSCRIBE", observe.HelloChannel}},
	}
	handOver = []step{
		{forHandOver, []string{"CLIENT", "PAUSE", "rehearsal"}},
		{forHandOver, []string{"FAILOVER", "rehearsal"}},
	}
)

// visit is a throwaway connection on which this sentinel tests whether a server would accept its login and its orders.
type visit struct {
	server          *observe.Server
	disputed        bool
	opening, queued []step
}

func newVisit(s *observe.Server, why reason) *visit {
	v := &visit{server: s, disputed: isDisputed(s), queued: promotion}
	if login := s.Login(); login != nil {
		v.opening = append(v.opening, step{forLogin, login})
	}
	v.opening = append(v.opening, transactions...)
	if s.Hidden { // The old server of a move takes over by PSYNC, and gets no order of a promotion.
		v.queued = nil
	}
	if why == order && s.IsPrimary() && s.HasFailover {
		v.queued = slices.Concat(v.queued, handOver)
	}
	return v
}

// commands returns the commands of steps, renamed as rename-command says.
func (v *visit) commands(steps []step) [][]string {
	commands := make([][]string, len(steps))
	for i, s := range steps {
		commands[i] = v.server.Renamed(s.words)
	}
	return commands
}

// visited is the result of a test connection to a server ([visit]). Each Gap describes a failure, and is zero if there
// was none.
type visited struct {
	done bool
	// answersDispute is set if another sentinel had reported, before this test connection was made, that it could not use
	// the server.
	answersDispute bool

	// unreached is set if this sentinel could not watch the server over new connections.
	unreached Gap
	// refused is set if the server would refuse the transaction that changes its role.
	refused Gap
	// handOver is set if the server would refuse the order to hand over.
	handOver Gap
}

// mends reports whether the server accepts the commands of an order, which it refused in the test before. A test that
// has always passed says nothing about a refused order, since some refusals come only when the commands run.
func (v visited) mends(before visited) bool {
	return before.refused != Gap{} && v.refused == Gap{} && v.unreached == Gap{}
}

// read evaluates the replies on the test connection. failure is the connection's error if some replies are missing, and
// before is the previous test's result.
func (v *visit) read(replies []env.Reply, failure string, before visited) visited {
	now := visited{done: true, answersDispute: v.disputed}
	loginError := ""
	for i, s := range slices.Concat(v.opening, v.queued) {
		if i == len(replies) {
			break
		}
		why, failed := strings.CutPrefix(replies[i].Text, "-")
		switch {
		case !failed:
		case s.purpose == forLogin && !outlook.TurnsAway(why):
			loginError = why
		case strings.Contains(why, "NOAUTH"):
			failure = cmp.Or(loginError, why)
		case outlook.TurnsAway(why):
			failure = why
		case observe.Forbidden(why): // Other errors, such as LOADING and BUSY, are temporary.
			v.noteRefusal(s, why, &now)
		}
	}
	if failure != "" {
		now.unreached = v.ownGap("", failure).after(before.unreached)
	}
	return now
}

// noteRefusal records in the result named now that the server refused the step s. Only the first refusal for each
// purpose is kept.
func (v *visit) noteRefusal(s step, why string, now *visited) {
	kept := &now.refused
	if s.purpose == forWatching {
		kept = &now.unreached
	} else if s.purpose == forHandOver {
		kept = &now.handOver
	}
	why, _, _ = strings.Cut(why, ", with args beginning with")
	gap := v.ownGap(s.words[0], why)
	gap.doubtful = s.purpose == forWatching
	*kept = cmp.Or(*kept, gap)
}

// ownGap returns the Gap for the error why between this sentinel and the server. command is the refused command, or ""
// if the connection or the login has failed.
func (v *visit) ownGap(command, why string) Gap {
	kind, text := v.server.Cause(why)
	return Gap{To: v.server, Command: command, Kind: ownKind(kind, why), Error: text}
}

// ownKind refines kind for the failures of a new connection that [observe.Cause] does not distinguish: no reply, a
// failed name lookup, and a hang-up.
func ownKind(kind *warning.Kind, why string) *warning.Kind {
	endsWith := func(words string) bool { return strings.HasSuffix(why, words) }
	switch {
	case why == outlook.Silence:
		return warning.TimedOut
	case strings.Contains(why, "lookup "):
		return warning.NoSuchHost
	case endsWith("EOF"), endsWith("connection reset by peer"), endsWith("broken pipe"):
		return warning.HungUp
	}
	return kind
}
