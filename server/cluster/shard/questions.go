package shard

import (
	"context"
	"errors"
	"strconv"
	"time"

	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/slotmap"
	"valkey/server/cluster/topology"
	"valkey/server/peer"
)

const (
	// questionTimeout limits a request for another shard's map. If that shard's primary is silent, the bus may know its
	// successor by the next attempt.
	questionTimeout = time.Second
	// answerBytesMax limits the reply to a request for another shard's slot map. It fits the largest map, in which every
	// slot is a separate range.
	answerBytesMax = 2 << 20
	// complaintMs is the minimum interval between warnings about failed requests for another shard's slot map.
	complaintMs = 30_000
)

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
	access := s.Mover.AccessTo(primary)
	command := []string{"CLUSTER", "SYNCSLOTS", "ASK", s.rules.Map().Shard}
	for _, r := range q.Slots().Ranges() {
		command = append(command, strconv.Itoa(r.First), strconv.Itoa(r.Last))
	}
	s.running.Go(func() { // Wait waits for this goroutine, which ends with Context or after questionTimeout.
		answer, err := exchange(s.Context, access, command)
		if s.Context.Err() != nil {
			return
		}
		s.Storage.Locked(func() {
			if err != nil {
				s.failed(q, err)
			} else {
				s.answered(q, answer)
			}
		})
	})
}

func (s *Shard) primaryOf(shard string) *topology.Node {
	for _, n := range s.Router.View().Nodes {
		if n.ShardID == shard && !n.Replica && n.IP != "" {
			return n
		}
	}
	return nil
}

// exchange sends command on a new connection, and parses the reply as a slot map. It runs without the engine lock.
func exchange(ctx context.Context, access peer.Access, command []string) (slotmap.Record, error) {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	conn, err := access.Dial(ctx)
	if err != nil {
		return slotmap.Record{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Interrupt)()
	conn.Replies.Bound(1, answerBytesMax)
	if err := conn.Login(access); err != nil {
		return slotmap.Record{}, err
	}
	reply, err := conn.Ask(command...)
	if err != nil {
		return slotmap.Record{}, err
	}
	return slotmap.Parse(reply.Str)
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
