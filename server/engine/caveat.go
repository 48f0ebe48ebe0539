package engine

import (
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/store"
	"valkey/store/rdb"
)

// Caveat is a constant log message that warns the operator that a command has just behaved differently from Redis.
type Caveat string

// caveatPeriodMs is the minimum time between two log lines with the same caveat.
const caveatPeriodMs = 3_600_000

const producersLost Caveat = "A stream was serialized for DUMP, MIGRATE or a replicated RESTORE without its ids of " +
	"XADD IDMP and its XCFGSET, so the copy would add a repeated message again. CLUSTER MIGRATESLOTS, replication " +
	"and snapshots keep them"

// Warn logs a caveat, at most once per caveatPeriodMs. It needs the exclusive lock.
func (p *Parts) Warn(c Caveat) {
	if !p.isDue(c) {
		return
	}
	if p.caveatsDueMs == nil {
		p.caveatsDueMs = map[Caveat]clock.Instant{}
	}
	p.caveatsDueMs[c] = p.Now() + caveatPeriodMs
	p.Front.Host.Log(session.LogWarning, string(c))
}

// Warn is Parts.Warn for a handler.
func (c *Call) Warn(caveat Caveat) { c.Server.Warn(caveat) }

func (p *Parts) isDue(c Caveat) bool { return p.Now() >= p.caveatsDueMs[c] }

// WarnOfPayload logs a caveat if the DUMP payload of en would omit some of the value's data.
func (p *Parts) WarnOfPayload(en store.Entry) {
	if en.Type() == store.Stream && p.isDue(producersLost) && rdb.Extra(en) != nil {
		p.Warn(producersLost)
	}
}
