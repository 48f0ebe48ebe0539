package slotmap

import (
	"slices"

	"valkey/internal/backoff"
	"valkey/internal/clock"
	"valkey/internal/slot"
)

const (
	// CompareMs is how long a primary whose data may have been rolled back waits for the other shards' maps before it
	// serves. A silent shard may be gone for good, and must not keep this one down.
	CompareMs = 5000
	// disputeRestMs is how long after a shard has sent its slot map it is not asked again merely because it claims one of
	// this shard's slots; see [Rules.Dispute].
	disputeRestMs = 1000
	// The pause before a question is repeated doubles from retryLeastMs to retryMostMs.
	retryLeastMs = 2
	retryMostMs  = 250
)

// Question asks the primary of another shard for its map.
type Question struct {
	Shard string
	// prepared holds the slot ranges that this shard has copied from Shard but does not own yet, and whose import has lost
	// its connection.
	prepared []Run
}

// Slots returns the slots that this shard has imported from the other shard but does not own yet. The other shard must
// end their moves before it answers.
func (q *Question) Slots() *slot.Set { return Record{Runs: q.prepared}.Slots(Prepared) }

// inquiries decides when a primary asks other shards for their slot maps. It has at most one question open per shard,
// and accepts only the answer to that one. Otherwise a late answer that the shard has not given up some slots could be
// applied to a later move of the same slots.
type inquiries struct {
	with []*inquiry

	comparing bool
	// compareUntilMs is the deadline for checking this shard's slot map against the other shards' maps. It is 0 until the
	// server is able to act on an answer.
	compareUntilMs clock.Instant
}

// inquiry is the state of the questions to one other shard.
type inquiry struct {
	shard    string
	open     *Question
	disputed bool
	// answeredMs is when the shard last answered. It is 0 if it has not answered since this server became the primary.
	answeredMs clock.Instant
	// retryMs is the earliest time for the next question.
	retryMs clock.Instant
	// pauseMs is the backoff after the last failed question.
	pauseMs int64
}

func (is *inquiries) of(shard string) *inquiry {
	at := slices.IndexFunc(is.with, func(i *inquiry) bool { return i.shard == shard })
	if at < 0 {
		at, is.with = len(is.with), append(is.with, &inquiry{shard: shard})
	}
	return is.with[at]
}

func (is *inquiries) idle() bool {
	return !is.comparing && !slices.ContainsFunc(is.with, func(i *inquiry) bool { return i.disputed })
}

// step returns the requests for other shards' slot maps that are due, and the silent shards that the check of this
// shard's map against theirs has stopped waiting for.
func (is *inquiries) step(now Now, m *Map) (due Due) {
	var uncompared []string
	uncompared, due.Silent = is.compare(now)
	prepared := map[string][]Run{}
	for _, run := range m.Runs {
		if run.State == Prepared && !slot.SetOf(run.Range).Meets(now.Importing) {
			prepared[run.Peer] = append(prepared[run.Peer], run)
			is.of(run.Peer)
		}
	}
	for _, i := range is.with {
		i.disputed = i.disputed && slices.Contains(now.Shards, i.shard)
		wanted := i.disputed || len(prepared[i.shard]) > 0 || slices.Contains(uncompared, i.shard)
		switch {
		case !wanted || i.open != nil:
		case now.Ms >= i.retryMs:
			i.open = &Question{i.shard, prepared[i.shard]}
			due.Questions = append(due.Questions, i.open)
		case due.NextMs == 0 || i.retryMs < due.NextMs:
			due.NextMs = i.retryMs
		}
	}
	return due
}

// compare tracks the check of this shard's slot map against the other shards' maps, and returns the shards whose
// answers are still awaited. Once all have answered or CompareMs has passed, it ends the check, and returns the shards
// that stayed silent.
func (is *inquiries) compare(now Now) (awaited, silent []string) {
	if !is.comparing {
		return nil, nil
	}
	if is.compareUntilMs == 0 {
		is.compareUntilMs = now.Ms + CompareMs
	}
	for _, shard := range now.Shards {
		if is.of(shard).answeredMs == 0 {
			awaited = append(awaited, shard)
		}
	}
	if len(awaited) > 0 && now.Ms < is.compareUntilMs {
		return awaited, nil
	}
	is.comparing = false
	for _, shard := range awaited {
		is.of(shard).disputed = true // Keep asking the shard, but stop waiting for it.
	}
	return nil, awaited
}

// answered marks the question q as answered, and reports whether it was the one still awaiting its shard's answer.
func (is *inquiries) answered(nowMs clock.Instant, q *Question) bool {
	i := is.of(q.Shard)
	if i.open != q {
		return false
	}
	*i = inquiry{shard: i.shard, answeredMs: nowMs}
	if len(q.prepared) > 0 { // The answer may leave these slot imports unfinished, so pause before asking again.
		i.retryMs = nowMs + retryMostMs
	}
	return true
}

// compareAgain is called when this shard gains slots. If its slot map is still being checked against the other shards'
// maps, it asks all shards but except again, since their answers were checked before it owned those slots.
func (is *inquiries) compareAgain(except string) {
	for _, i := range is.with {
		if is.comparing && i.shard != except {
			i.answeredMs = 0
		}
	}
}

func (is *inquiries) failed(nowMs clock.Instant, q *Question) {
	if i := is.of(q.Shard); i.open == q {
		i.open = nil
		i.pauseMs = backoff.Next(i.pauseMs, retryLeastMs, retryMostMs)
		i.retryMs = nowMs.AddMs(i.pauseMs)
	}
}

func (is *inquiries) dispute(nowMs clock.Instant, shard string) {
	if i := is.of(shard); i.answeredMs == 0 || nowMs-i.answeredMs >= disputeRestMs {
		i.disputed = true
	}
}
