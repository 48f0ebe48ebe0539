package rehearsal

import (
	"time"

	"valkey/internal/hosts"
	"valkey/sentinel/monitor/env"
	"valkey/sentinel/monitor/observe"
	"valkey/sentinel/warning"
)

// lookup is the outcome of a query for a server's name. A visit does without one, but only until either process
// restarts.
type lookup struct {
	began time.Duration
	gap   Gap
}

// start queries the name of s, if it has one. No round waits for the outcome, since a failover would not.
func (l *lookup) start(s *observe.Server) {
	if !hosts.IsName(s.Addr.Host) {
		return
	}
	began := s.Fleet.Now
	s.Fleet.Rehearse(env.Rehearse{Addr: s.Addr}, func(_ []env.Reply, failure string) {
		if began < l.began {
			return
		}
		*l = lookup{began: began}
		if failure != "" {
			l.gap = Gap{To: s, Kind: warning.NoSuchHost, Error: failure, doubtful: true}
		}
		s.Fleet.Timer.Touch()
	})
}
