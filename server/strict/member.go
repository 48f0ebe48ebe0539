package strict

import (
	"fmt"
	"time"

	"valkey/protocol/syncset"
	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/strict/core"
)

// Grant is called when a replica has received something from its primary and is about to acknowledge it. It returns the
// run id to acknowledge under, or "" if the replica must not acknowledge as a member of an in-sync set. lease is how
// long the acknowledgement entitles the primary to serve.
func (m *Mode) Grant(l *link.Link) (run string, lease time.Duration) {
	if !m.on || m.history.Voided() {
		m.Unlinked()
		m.history.Keep(repl.KeepNothing)
		return "", 0
	}
	now, run := sinceBoot(), m.history.Holder().Run
	m.recorded()
	m.retainer.follow(now)
	m.answerBeats(l, run)
	lease = m.rules.Acknowledge(m.data(), m.answers.lease(now), now)
	m.history.Keep(m.answers.uncommitted(now))
	return run, lease
}

// Ended returns the number of the in-sync set that this server led until it became a replica, or zero.
func (m *Mode) Ended() syncset.Number { return m.ended }

// Examine returns an error if a full sync must not replace the data, judging by the snapshot's last in-sync set
// (record), ancestry and offset. stay is how long the link should then remain open, so that the sentinels can discover
// this replica.
func (m *Mode) Examine(record, ancestry string, offset int64) (stay time.Duration, err error) {
	last, _ := syncset.ParseSet(record) // A missing or unreadable record counts as older than any other.
	offered, own := core.Data{Last: last, Offset: offset}, m.holdings()
	// An unreadable ancestry counts as empty: the snapshot then descends from no earlier claim (a sentinel group's
	// numbered right to issue in-sync sets).
	offered.Ancestry, _ = syncset.ParseAncestry(ancestry, last.Number)
	if m.rules.Welcomes(offered, own) {
		return 0, nil
	}
	remedy := "Set min-sync-replicas 0 to take it"
	if m.Engine.Clustered() { // A shard cannot leave strict mode.
		remedy = "SENTINEL CKQUORUM names the way out"
	}
	m.Log.Warn().Str("offered", offered.Position().String()).Str("own", own.Position().String()).
		Msg("Strict mode refuses a full sync that may lack acknowledged writes. " + remedy)
	return m.rules.StaysListed(offered, own), fmt.Errorf("strict mode keeps the data at %s, and refuses a copy at %s",
		own.Position(), offered.Position())
}
