package shard

import (
	"context"
	"errors"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
)

// complaintMs is the minimum interval between warnings about failed requests for another shard's slot map.
const complaintMs = 30_000

var errNoPrimary = errors.New("the bus knows no primary of the shard")

// Dispute handles the news from the bus that the given shard claims slots of this one.
func (s *Shard) Dispute(shard string) { s.rules.Dispute(s.now(), shard) }

// ask requests the slot map of q.Shard from that shard's primary, as the bus knows it.
func (s *Shard) ask(q *slotmap.Question) {
	primary := s.primaryOf(q.Shard)
	if primary == nil {
		s.failed(q, errNoPrimary)
		return
	}
	r := request{primary: s.Mover.AccessTo(primary), asker: s.rules.Map().Shard, slots: q.Slots()}
	for _, replica := range primary.Replicas {
		if replica.IP != "" {
			r.replicas = append(r.replicas, s.Mover.AccessTo(replica))
		}
	}
	s.running.Go(func() { // Wait waits for this goroutine, which ends with Context or after questionTimeout.
		answer, err := r.send(s.Context)
		if s.Context.Err() != nil {
			return
		}
		s.Storage.Appender.Locked(func() {
			if err != nil {
				s.failed(q, err)
			} else {
				s.answered(q, answer)
			}
		})
	})
}

// Relay returns a function that passes the question of the shard asker on to this replica's primary. It implements
// routing.Shard.
func (s *Shard) Relay(asker string, slots *slot.Set) (func(context.Context) (slotmap.Record, error), error) {
	primary := s.Router.View().Myself.Primary
	if primary == nil || primary.IP == "" {
		return nil, errNoRelay
	}
	// The request lists no replicas, so a question is never passed on twice.
	r := request{primary: s.Mover.AccessTo(primary), asker: asker, slots: slots}
	return func(ctx context.Context) (slotmap.Record, error) {
		answer, err := r.send(ctx)
		if err != nil && !errors.Is(err, errNoAnswer) {
			err = errNoRelay
		}
		return answer, err
	}, nil
}

func (s *Shard) primaryOf(shard string) *topology.Node {
	for _, n := range s.Router.View().Nodes {
		if n.ShardID == shard && !n.Replica && n.IP != "" {
			return n
		}
	}
	return nil
}

func (s *Shard) failed(q *slotmap.Question, err error) {
	now := s.now()
	s.rules.Failed(now, q)
	if waitedLong := !s.unsettled.overdue.Empty(); waitedLong && s.mayComplain(now.Ms) {
		s.Log.Warn().Err(err).Str("shard", q.Shard).Msg("Slots stay unsettled, as another shard does not answer for them")
	}
}

func (s *Shard) mayComplain(nowMs clock.Instant) bool {
	if s.complainedMs != 0 && nowMs-s.complainedMs < complaintMs {
		return false
	}
	s.complainedMs = nowMs
	return true
}

func (s *Shard) answered(q *slotmap.Question, answer slotmap.Record) {
	outcome := s.rules.Answered(s.now(), q, answer)
	if len(outcome.Runs) == 0 {
		return
	}
	s.Write(outcome)
	for _, run := range outcome.Runs {
		slots := slot.RangesText([]slot.Range{run.Range})
		if run.State == slotmap.Superseded {
			s.Log.Warn().Str("slots", slots).Str("shard", q.Shard).
				Msg("Another shard has a newer version of slots, whose keys are hidden here from now on")
		} else {
			s.Log.Info().Str("slots", slots).Stringer("state", run.State).Str("shard", q.Shard).
				Msg("Another shard's map has settled an interrupted move")
		}
	}
}

// Answer returns the slot map to the shard asker, which has asked about the given slots with CLUSTER SYNCSLOTS ASK. It
// implements routing.Shard.
func (s *Shard) Answer(asker string, slots *slot.Set) (*slotmap.Map, error) {
	m, mark := s.rules.Answer(s.now())
	if mark {
		s.mark()
	}
	if m == nil {
		return nil, errNoAnswer
	}
	s.Mover.Withdraw(asker, slots)
	return m, nil
}
