package core

import (
	"time"

	pb "go.etcd.io/raft/v3/raftpb"

	"valkey/quorum/core/roster"
)

// ballot keeps an election open while the votes are being written.
//
// Raft gives a candidate one election timeout, but a vote counts only once it is on the voter's disk. With slow disks
// every election would be abandoned just before its votes arrive. So a candidate's clock stands still until a majority
// has answered, yes or no. Meanwhile it repeats its requests, which makes up for lost ones and keeps its supporters
// from starting elections of their own.
type ballot struct {
	term     uint64
	requests []*pb.Message
	// answered marks the voters that have answered, including this member.
	answered map[uint64]bool
	opened   time.Duration
	// asked is when the requests were last sent.
	asked time.Duration
}

// sent records m if it is a vote request. A request of a new term starts a new ballot.
func (b *ballot) sent(now time.Duration, m *pb.Message) {
	if m.GetType() != pb.MsgVote {
		return
	}
	if m.GetTerm() != b.term {
		*b = ballot{term: m.GetTerm(), answered: map[uint64]bool{}, opened: now, asked: now}
	}
	b.requests = append(b.requests, m)
}

// received records m if it answers a vote request of the ballot's term.
func (b *ballot) received(m *pb.Message) {
	if m.GetType() == pb.MsgVoteResp && m.GetTerm() == b.term {
		b.answered[m.GetFrom()] = true
	}
}

// open reports whether the candidate still waits for answers.
func (b *ballot) open(now time.Duration, r *roster.Roster) bool {
	return now-b.opened < diskStuck && !r.HasQuorum(func(id uint64) bool { return b.answered[id] })
}

// due returns the vote requests if it is time to send them again.
func (b *ballot) due(now time.Duration) []*pb.Message {
	if now-b.asked < ElectionTimeout/2 {
		return nil
	}
	b.asked = now
	return b.requests
}
