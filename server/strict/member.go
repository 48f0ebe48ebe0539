package strict

import (
	"fmt"
	"time"

	"valkey/frontend/syncset"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// Grant is told that a replica has taken something from its primary's link. It returns the run id under which the
// replica acknowledges that as a member, or "" if it must not, and the lease that the acknowledgement grants.
func (m *Mode) Grant(l *link.Link) (run string, lease time.Duration) {
	if !m.on || m.history.Voided() {
		m.Unlinked()
		m.history.Keep(repl.KeepNothing)
		return "", 0
	}
	now, run := sinceBoot(), m.history.Holder().Run
	m.recorded()
	m.answerBeats(l, run)
	lease = m.rules.Acknowledge(m.data(), m.answers.lease(now), now)
	m.history.Keep(m.answers.uncommitted(now))
	return run, lease
}

// Ended is the set that this server led until it became a replica, or zero.
func (m *Mode) Ended() syncset.Number { return m.ended }

// Examine says why a copy with a record, an ancestry and an offset must not replace the data, and for how long the link
// should then stay open.
func (m *Mode) Examine(record, ancestry string, offset int64) (stay time.Duration, err error) {
	last, _ := syncset.ParseSet(record) // none or unreadable: older than all
	offered, own := core.Data{Last: last, Offset: offset}, m.holdings()
	offered.Ancestry, _ = syncset.ParseAncestry(ancestry, last.Number) // unreadable: it descends from no other claim
	if m.rules.Welcomes(offered, own) {
		return 0, nil
	}
	m.Log.Warn().Str("offered", offered.Position().String()).Str("own", own.Position().String()).
		Msg("Strict mode refuses a full sync that may lack acknowledged writes. Set min-sync-replicas 0 to take it")
	return m.rules.StaysListed(offered, own), fmt.Errorf("strict mode keeps the data at %s, and refuses a copy at %s",
		own.Position(), offered.Position())
}
