package core

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"
)

// ballot keeps an election open while the votes are being written.
//
// Raft gives a candidate one election timeout, but a vote counts only once it is on the voter's disk. With slow disks
// every election would be abandoned just before its votes arrive. So a candidate's clock stands still until a majority
// has answered, yes or no. Meanwhile it repeats its requests, which makes up for lost ones and keeps those who voted
// for it from standing themselves.
type ballot struct {
	term     uint64
	requests []*pb.Message
	answers  map[uint64]bool // by voter, this member included
	opened   time.Duration
	asked    time.Duration // when the requests were last sent
}

// requested notes a message that raft sends.
func (b *ballot) requested(now time.Duration, m *pb.Message) {
	if m.GetType() != pb.MsgVote {
		return
	}
	if m.GetTerm() != b.term {
		*b = ballot{term: m.GetTerm(), answers: map[uint64]bool{}, opened: now, asked: now}
	}
	b.requests = append(b.requests, m)
}

// answered notes a message that raft receives.
func (b *ballot) answered(m *pb.Message) {
	if m.GetType() == pb.MsgVoteResp && m.GetTerm() == b.term {
		b.answers[m.GetFrom()] = true
	}
}

// open reports whether the candidate still waits for answers.
func (b *ballot) open(now time.Duration, conf *pb.ConfState) bool {
	return now-b.opened < diskStuck && !hasQuorum(conf, func(id uint64) bool { return b.answers[id] })
}

// due gives the requests to send again.
func (b *ballot) due(now time.Duration) []*pb.Message {
	if now-b.asked < ElectionTimeout/2 {
		return nil
	}
	b.asked = now
	return b.requests
}

// hasQuorum reports whether the voters that count are a majority, and in a joint configuration a majority of the
// outgoing voters too.
func hasQuorum(conf *pb.ConfState, counts func(id uint64) bool) bool {
	for _, voters := range [][]uint64{conf.GetVoters(), conf.GetVotersOutgoing()} {
		counted := 0
		for _, id := range voters {
			if counts(id) {
				counted++
			}
		}
		if len(voters) > 0 && counted <= len(voters)/2 {
			return false
		}
	}
	return true
}

// diskRace compares the leader's disk with the group's, one entry at a time. Handing over helps only where the other
// voters commit much sooner without this disk: on a shared slow volume it would only add elections.
type diskRace struct {
	index     uint64 // the entry being timed; 0 is none
	began     time.Duration
	committed time.Duration // when the others had committed it; 0 is not yet
}

// lost takes the end of the leader's log and how much of it is durable and committed. It reports whether the others
// are quicker by diskRatio.
func (r *diskRace) lost(now time.Duration, last, durable, commit uint64) bool {
	if durable >= r.index {
		*r = diskRace{}
		if durable < last {
			r.index, r.began = last, now
		}
	}
	if r.index != 0 && r.committed == 0 && commit >= r.index {
		r.committed = now
	}
	return r.committed != 0 && now-r.began > diskRatio*(r.committed-r.began)
}
