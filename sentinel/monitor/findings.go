package monitor

import (
	"cmp"
	"slices"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/monitor/rehearsal"
	"valkey/sentinel/warning"
)

// Findings is the reply to REHEARSE: one record for each thing that the last rehearsal has tried or concluded.
func (m *Monitor) Findings(name string) ([][]Field, bool) { return view(m, name, (*watch).findings) }

// Reach returns what this sentinel tells the others about its rehearsals: which servers it could or could not use on a
// new connection.
func (m *Monitor) Reach() (reach outlook.Reach) {
	for _, w := range m.inOrder() {
		w.rehearsal.AddReach(&reach)
	}
	return reach
}

// finding is one record of the reply to REHEARSE: the outcome of one check of a server.
type finding struct {
	check          string
	server, target *observe.Server
	problem        warning.Warning
	// untried says what could not be tested, and why; "" if everything was.
	untried string
	// cause is the code of what has failed, if problem only says that a move would.
	cause string
	// role is that of the target, for an old server of a move.
	role string
}

func (x *finding) setGap(gap rehearsal.Gap) {
	x.problem = gap.Warning()
	if gap.IsOfMove() {
		x.problem, x.cause = rehearsal.AsMoveWarning(gap), gap.Cause()
	}
}

func (w *watch) findings() (records [][]Field) {
	f, r := w.fleet, w.rehearsal
	add := func(x finding) { records = append(records, x.record()) }
	// The records of each server are consecutive, and those about the whole fleet go with the primary's.
	for _, fault := range slices.Concat(w.diagnosis.roll.Faults(), w.diagnosis.roll.Delays()) {
		add(finding{check: "group", server: f.Primary, problem: fault})
	}
	if fault := r.OutOfSync(); fault.Found() {
		add(finding{check: "sync", server: f.Primary, problem: fault})
	}
	for _, x := range w.moveFindings() {
		add(x)
	}
	targets := r.Targets()
	for s := range f.Visible {
		add(w.visitFinding(s))
		if !present(s) || !s.Answers() {
			// The primary seems to be lost already, which is when the operator most needs to know whether writes would resume.
			if s.IsPrimary() {
				add(w.lossFinding(s))
			}
			continue
		}
		if gap := r.HandOverOrder(); s.IsPrimary() && gap.Found() {
			add(finding{check: "hand-over", server: s, problem: gap.Warning().About("for a planned failover,")})
		}
		if !s.IsPrimary() {
			add(w.leadFinding(s))
		}
		if evictsOtherwise(s) {
			differs := warning.OtherSettings.With(f.Shown(s.Addr).String() + " differs in " + outlook.EvictableDatabases)
			add(finding{check: "eviction", server: s, target: f.Primary, problem: differs})
		}
		for _, t := range targets {
			if t != s {
				add(w.followFinding(s, t))
			}
		}
		add(w.lossFinding(s))
	}
	return records
}

// visitFinding returns the result of the check whether this sentinel could use s over a new connection.
func (w *watch) visitFinding(s *observe.Server) finding {
	gap, extent := w.rehearsal.Visit(s)
	x := finding{check: "sentinel", server: s}
	x.setGap(gap)
	if extent != rehearsal.Untried {
		return x
	}
	trouble := s.Troubles.First()
	if s.Down() || !s.Answers() {
		trouble = cmp.Or(trouble, warning.NoAnswer.With())
	}
	x.problem = trouble.About(w.fleet.Shown(s.Addr).String())
	x.untried = "new connections, since it is not known to have this fleet's data"
	return x
}

// leadFinding returns the result of the check whether replica s could replace the primary.
func (w *watch) leadFinding(s *observe.Server) finding {
	x := finding{check: "lead", server: s, target: w.fleet.Primary}
	if choice := w.chooser.Choose(0, false).Only(s.Addr); choice.Best == nil {
		x.problem = warning.UnfitTarget.With(w.fleet.Shown(s.Addr).String(), choice.Unfit)
	} else {
		x.problem = w.rehearsal.Obstacle(s, rehearsal.PrimaryLoss)
	}
	return x
}

// evictsOtherwise reports whether s could be promoted, and would then spare other databases than the primary does. Of
// all settings, only this one fails a rehearsal: the failover would silently delete keys that were meant to stay.
func evictsOtherwise(s *observe.Server) bool {
	differences := s.Profile.Settings.Differences(&s.Fleet.Primary.Profile.Settings)
	return s.Priority != 0 && slices.Contains(differences, outlook.EvictableDatabases)
}

// followFinding returns the result of the check whether s could become a replica of target.
func (w *watch) followFinding(s, target *observe.Server) finding {
	gap, extent := w.rehearsal.Link(s, target)
	x := finding{check: "follow", server: s, target: target}
	x.setGap(gap)
	switch {
	case extent == rehearsal.Partly:
		x.untried = "the right to PSYNC, since the target is Valkey, Redis or an older release"
	case extent == rehearsal.Fully:
	case !s.Profile.Rehearses:
		x.untried = "the connection and the login, since the server is Valkey, Redis or an older release"
	default:
		x.untried = "the connection and the login, since the sentinel could not have the server try them"
	}
	return x
}

// lossFinding returns the result of the check whether writes would resume if the machine of s were lost.
func (w *watch) lossFinding(s *observe.Server) finding {
	if primary := w.fleet.Primary; s != primary && (primary.Down() || !primary.Answers()) {
		return finding{check: "loss", server: s, untried: "the loss of its machine, since the primary does not answer"}
	}
	x := finding{check: "loss", server: s, problem: w.diagnosis.losses().ofMachine(s)}
	if s.IsPrimary() {
		x.problem = cmp.Or(w.diagnosis.obstacle(), x.problem)
	}
	if x.problem.Kind == warning.AmongStock {
		x.problem = w.diagnosis.losses().ofMachine(s)
		x.untried = "the connections of the stock sentinels, which would make the failover"
	}
	if lacksServers(x.problem) && !s.Down() {
		x.problem = x.problem.WithoutForce()
	}
	return x
}

func (x finding) record() []Field {
	f, r := x.server.Fleet, &record{}
	r.text("check", x.check)
	r.text("server", f.Shown(x.server.Addr).String())
	if x.target != nil {
		r.text("target", f.Shown(x.target.Addr).String())
	}
	r.optional("role", x.role)
	r.optional("cause", x.cause)
	switch {
	case x.problem.Found():
		parts := x.problem.Parts()
		r.text("result", "failed")
		r.text("code", parts.Code)
		r.text("problem", parts.Problem)
		r.text("remedy", parts.Remedy)
	case x.untried != "":
		r.text("result", "untried")
		r.text("untried", x.untried)
	default:
		r.text("result", "ok")
	}
	return r.fields
}
