package rehearsal

import (
	"cmp"
	"slices"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// Gap is a connection or a command that has failed in a rehearsal. The zero value means that there is none.
type Gap struct {
	// From tried to connect to To. From is nil if this sentinel tried.
	From, To *observe.Server
	// Command is the sentinel's command that the server refuses; "" for any other gap.
	Command string
	// Kind is the kind of warning, with its code and remedy.
	Kind *warning.Kind
	// Error is the error text from the operating system or the server.
	Error string

	// doubtful is set if the gap may not affect a failover: for a first missing reply, which may be a stall of either end,
	// and for a refused SUBSCRIBE or a failed [lookup], since a failover can do without those.
	doubtful bool
}

// Found reports whether g describes a failure, rather than being the zero Gap.
func (g Gap) Found() bool { return g.Kind != nil }

// cause returns g.Kind, refined by the server's INFO: a hang-up by a nearly full server is put down to maxclients,
// since over TLS a full server closes the connection without an error message.
func (g Gap) cause() *warning.Kind {
	if g.Kind == warning.HungUp && g.To.Profile.Crowded() {
		return warning.MaxClients
	}
	return g.Kind
}

// certain reports whether a real failover would run into this failure too. A server at maxclients does not count, since
// a promotion disconnects the clients that fill it.
func (g Gap) certain() bool { return g.Found() && !g.doubtful && g.cause() != warning.MaxClients }

// after returns g, marked as doubtful if it is a missing reply and the previous rehearsal had no such failure. before
// is that rehearsal's Gap.
func (g Gap) after(before Gap) Gap {
	g.doubtful = g.Error == outlook.Silence && !before.Found()
	return g
}

// IsLogin reports whether a password is refused or missing.
func (g Gap) IsLogin() bool {
	return g.Kind == warning.PrimaryauthWrong || g.Kind == warning.AuthPassWrong || g.Kind == warning.AuthPassMissing
}

// subject says what fails, without the error.
func (g Gap) subject() string {
	switch {
	case g.From != nil:
		return name(g.From) + " cannot follow " + name(g.To)
	case g.Command != "":
		return name(g.To) + " refuses this sentinel's " + g.Command
	case g.Kind == warning.NoSuchHost && g.doubtful:
		return "this sentinel has only the last known address of " + name(g.To)
	}
	return "this sentinel cannot connect to " + name(g.To)
}

// String is the gap as one item of a warning's list.
func (g Gap) String() string { return g.subject() + " (" + g.Error + ")" }

// Warning returns the gap as a warning by itself, with the remedy and code of its cause.
func (g Gap) Warning() (none warning.Warning) {
	if !g.Found() {
		return none
	}
	return g.cause().With(g.subject(), g.Error)
}

func name(s *observe.Server) string { return s.Fleet.Shown(s.Addr).String() }

// result is what the failover rehearsals have found out about one server process.
type result struct {
	runID string
	visited
	lookup lookup
	// links has the outcome of the server's connection to each target, by the target's run id.
	links map[string]link
}

// link is the outcome of one server's attempt to connect to another as its replica would.
type link struct {
	gap Gap
	// unchecked is set if the login worked, but the target does not tell whether it would accept PSYNC.
	unchecked bool
}

// untried stands in for the result of a server that has not been visited.
var untried = &result{}

// resultOf returns the last rehearsal result for the current process of s, or the placeholder untried. A server that
// has stopped answering counts as untried: being down explains its failures, and is reported elsewhere.
func (r *Rehearsal) resultOf(s *observe.Server) *result {
	if found := r.results[s]; found != nil && found.runID == s.RunID && s.Informed() && s.Answers() && !s.Down() {
		return found
	}
	return untried
}

// Extent says how much of a connection a rehearsal has tested.
type Extent uint8

// The values of Extent, from least to most tested.
const (
	Untried Extent = iota
	Partly         // The login works, and the target does not tell whether PSYNC would.
	Fully
)

// Link returns the outcome of the attempt by the server from to connect to the server to as its replica.
func (r *Rehearsal) Link(from, to *observe.Server) (Gap, Extent) {
	l, tried := r.resultOf(from).links[to.RunID]
	switch {
	case !tried || !to.Informed() || !to.Answers() || to.Down():
		return Gap{}, Untried
	case l.unchecked:
		return Gap{}, Partly
	case l.gap.Found():
		l.gap.To = to
	}
	return l.gap, Fully
}

// Visit returns the outcome of this sentinel's own test connection to s.
func (r *Rehearsal) Visit(s *observe.Server) (Gap, Extent) {
	switch found := r.resultOf(s); {
	case !found.done:
		return Gap{}, Untried
	case found.unreached.Found():
		return found.unreached, Fully
	default:
		return cmp.Or(found.refused, found.lookup.gap), Fully
	}
}

// HandOverOrder returns the failure, if any, with which the primary refused the commands of a switchover in the last
// rehearsal. It is zero if they were not tried.
func (r *Rehearsal) HandOverOrder() Gap { return r.resultOf(r.fleet.Primary).handOver }

// Targets returns the servers that the other servers try to connect to in a rehearsal: the primary and the replicas
// most likely to be promoted.
func (r *Rehearsal) Targets() []*observe.Server { return targetsAmong(r.cast()) }

// Gaps lists the failures found by the rehearsal: first those of this sentinel's own connections, then those between
// the servers.
func (r *Rehearsal) Gaps() (list []Gap) {
	for s := range r.fleet.Servers {
		if gap, _ := r.Visit(s); gap.Found() {
			list = append(list, gap)
		}
	}
	for from := range r.fleet.Servers {
		if !r.resultOf(from).hasBrokenLink() {
			continue
		}
		for _, to := range r.Targets() {
			if gap, _ := r.Link(from, to); gap.Found() {
				list = append(list, gap)
			}
		}
	}
	return list
}

func (found *result) hasBrokenLink() bool {
	for _, l := range found.links {
		if l.gap.Found() {
			return true
		}
	}
	return false
}

// AddReach adds the rehearsal's findings to reach, which this sentinel reports to the others: the servers that it could
// not use on a new connection, those that it could use although another sentinel could not, and the refused commands.
func (r *Rehearsal) AddReach(reach *outlook.Reach) {
	for s := range r.fleet.Servers {
		found := r.resultOf(s)
		if found.refused.Found() {
			reach.Refusals = append(reach.Refusals, outlook.Refusal(s.RunID, found.refused.Command))
		}
		switch {
		case found.unreached.certain():
			reach.Unreached = append(reach.Unreached, outlook.Tag(s.RunID))
		case found.answersDispute:
			reach.Reached = append(reach.Reached, outlook.Tag(s.RunID))
		}
	}
}

// refusalOf returns the command of a promotion that s refuses, or the zero Gap. A sentinel that cannot connect to s
// cannot try the commands, so it takes the word of one that could: sentinels mostly share their user.
func (r *Rehearsal) refusalOf(s *observe.Server) Gap {
	own := r.resultOf(s)
	if own.refused.Found() || !own.unreached.certain() {
		return own.refused
	}
	for _, step := range slices.Concat(transactions, promotion) {
		command := step.words[0]
		isRefused := func(p *observe.Peer) bool {
			return !p.Down() && slices.Contains(p.Reach.Refusals, outlook.Refusal(s.RunID, command))
		}
		if slices.ContainsFunc(r.fleet.Peers, isRefused) {
			return Gap{To: s, Command: command, Kind: warning.Denied, Error: "as it does another sentinel's"}
		}
	}
	return Gap{}
}

// wouldBeFoundDown reports whether a quorum of the sentinels could not reconnect to s after its promotion, which closes
// their connections. Passwords and certificates are mostly shared, so if this sentinel has failed to connect, each
// other sentinel is assumed to fail too until it reports a success.
func (r *Rehearsal) wouldBeFoundDown(s *observe.Server) bool {
	f, tag := r.fleet, outlook.Tag(s.RunID)
	own := r.resultOf(s).unreached.certain()
	failing, all := 0, 1
	if own {
		failing++
	}
	for _, p := range f.Peers {
		if p.Down() {
			continue
		}
		all++
		if slices.Contains(p.Reach.Unreached, tag) || own && !slices.Contains(p.Reach.Reached, tag) {
			failing++
		}
	}
	return failing >= min(f.Config.Quorum, all)
}
