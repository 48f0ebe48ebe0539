package observe

import (
	"cmp"
	"time"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/warning"
)

const (
	// questionsPerSilence is how often a server is asked whether it lives, within the silence that it is allowed.
	questionsPerSilence = 4
	// livenessLapse is how long a liveness connection may fail before that is worth a warning.
	livenessLapse = 5 * time.Second
)

// liveness is the endpoint of a server's second link, which it has under a recovery time. The server answers there
// apart from its engine (package outlook), so silence on both links means that it is gone, and not merely busy.
type liveness struct {
	server *Server
	link   *Link
	// heardAt is when the server last answered here; 0 if it never has.
	heardAt time.Duration
	// life is that answer.
	life outlook.Life
	// lastIllness is the last illness that the server has named, and illAt is when.
	lastIllness outlook.Illness
	illAt       time.Duration
	answers     waits
}

// TendLiveness opens or closes the liveness connection, as the settings and the server's release require.
func (s *Server) TendLiveness() {
	wanted := s.Fleet.Config.RecoverWithin != 0 && s.Profile.ShowsLife && !s.Hidden
	if s.liveness != nil && (!wanted || s.liveness.link.Addr != s.Addr) {
		s.closeLiveness()
	}
	if wanted && s.liveness == nil {
		s.liveness = &liveness{server: s}
		s.liveness.link = s.Fleet.open(s.liveness, s.Addr)
	}
}

// redialLiveness replaces a silent liveness connection once the server is back, which TCP would take seconds to find.
func (s *Server) redialLiveness() {
	if l := s.liveness; l != nil && l.link.PingSince != 0 && l.isStale() {
		l.link.Reconnect()
	}
}

func (l *liveness) isStale() bool {
	f := l.server.Fleet
	return f.Now > l.heardAt+f.Config.Timers().Silence()
}

func (s *Server) closeLiveness() {
	if s.liveness != nil {
		s.Fleet.close(s.liveness.link)
		s.liveness = nil
	}
}

// Silent reports whether the server has owed a reply to PING for down-after, is [Server.lifeless], or has lost its
// address to another shard.
func (s *Server) Silent() bool { return s.displaced || s.Instance.Silent() || s.lifeless() }

// ShowsLife reports whether the liveness connection worked when the engine last answered. Otherwise its silence proves
// nothing, and down-after applies.
func (s *Server) ShowsLife() bool {
	l := s.liveness
	return l != nil && l.heardAt != 0 && l.heardAt >= s.LastPong-s.Fleet.Config.Timers().Silence()
}

// lifeless reports whether the server has shown no sign of life for as long as the recovery time allows.
func (s *Server) lifeless() bool {
	if !s.ShowsLife() {
		return false
	}
	f := s.Fleet
	due := max(cmp.Or(s.PingSince, f.Now), s.LastPong, s.liveness.workedAt()) + f.Config.Timers().Silence()
	if !s.Down() {
		due = f.Patient(due)
	}
	return f.Timer.Due(due)
}

// workedAt returns when the server last lived and, if it is a strict replica, did not wait for its disk. For the
// primary that wait is an illness, which counts only if another server is better off.
func (l *liveness) workedAt() time.Duration {
	if s := l.server; s == s.Fleet.Current() || s.MinSync == 0 {
		return l.heardAt
	}
	return l.heardAt - l.life.Blocked
}

// LivenessGap returns why the recovery time would not apply to a server that answers, or "" if it would.
func (s *Server) LivenessGap() string {
	switch l := s.liveness; {
	case s.Fleet.Config.RecoverWithin == 0 || s.Hidden || s.IsOld() || !s.Informed() || !s.Answers() || s.Loading:
		return ""
	case l == nil:
		return "it is Valkey, Redis or an older release"
	case l.link.Silence() >= livenessLapse && s.Fleet.Now >= s.UpSince()+livenessLapse:
		return "it takes no liveness connection"
	}
	return ""
}

// The methods below implement endpoint.

func (l *liveness) setup(env.Conn) [][]string {
	if login := l.server.Login(); login != nil {
		return [][]string{l.Renamed(login)}
	}
	return nil
}

// Renamed returns command with its name replaced as rename-command says.
func (l *liveness) Renamed(command []string) []string { return l.server.Renamed(command) }

func (l *liveness) question() []string {
	l.answers.begin(l.server.Fleet.Now)
	return outlook.LivenessCommand()
}

func (l *liveness) authProblem() *warning.Kind { return l.server.authProblem() }

func (l *liveness) pace() pace {
	s, config := l.server, &l.server.Fleet.Config
	every := config.Timers().Silence() / questionsPerSilence
	if illness, lasts := s.Illness(); illness.StopsWrites() && lasts < config.Timers().Silence() {
		every = min(every, max(config.Timers().Silence()-lasts, every/questionsPerSilence))
	}
	return pace{downAfter: config.DownAfter, recoverWithin: config.RecoverWithin, pingEvery: every}
}

func (l *liveness) connected() {}

func (l *liveness) ponged(text string, gap time.Duration) {
	s, isBack := l.server, l.isStale()
	l.answers.end(s.Fleet.Now, false)
	if life, ok := outlook.ParseLife(text); ok {
		l.heardAt, l.life = s.Fleet.Now, life
		if life.Illness != outlook.Well {
			l.lastIllness, l.illAt = life.Illness, s.Fleet.Now
		}
	} else if gap == 0 {
		l.link.disconnect(env.Commands) // The next connection logs in again.
	}
	if illness, _ := s.Illness(); s.Down() || isBack || illness.StopsWrites() {
		s.touch()
	}
}

func (l *liveness) touch() {}

// Users returns 1, since no other primary shares the link.
func (l *liveness) Users() int { return 1 }

// Event emits nothing, since stock Sentinel has no such link.
func (l *liveness) Event(env.Level, string, string) {}
