package core

import (
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/raft/v3"

	"valkey/quorum/core/roster"
)

// request is a proposal, or a read that the leader must confirm (ReadIndex), for which a caller waits.
type request struct {
	token    any
	deadline time.Duration

	// seq, entry, retryAt and accepted are for proposals. Once raft has accepted a proposal, it may be applied even if
	// this member gives it up.
	seq      uint64
	entry    []byte
	retryAt  time.Duration
	accepted bool

	// try and index are for reads. try numbers the first ReadIndex round that starts after the read arrived. index is the
	// commit index that the leader has confirmed, or 0 until then.
	try, index uint64
}

// requests holds this member's pending proposals and reads, oldest first.
//
// A proposal is resent when the leader changes, and after a while without an answer. That is safe because it carries a
// sequence number, and the roster remembers which numbers have been applied.
//
// A read uses raft's ReadIndex. One round, called a try, is under way at a time, and its answer serves all reads that
// arrived before it began.
type requests struct {
	out       *Effects
	proposals []*request
	reads     []*request
	// seq is the sequence number of the last proposal.
	seq uint64
	// try is the number of the last ReadIndex round. Each round has a new number, so that an old answer cannot serve a new
	// read.
	try uint64
	// tryAgain is when the current round times out, or 0 if there is none.
	tryAgain time.Duration
}

// full reports whether one more proposal would push the oldest pending one out of the window of sequence numbers that
// the roster remembers to detect duplicates.
func (r *requests) full() bool {
	return len(r.proposals) > 0 && r.seq+1-r.proposals[0].seq >= roster.WindowSize
}

// sendProposals passes the proposals that are due to raft. A leader proposes each only once, since nothing is lost on
// the way to its own log.
func (r *requests) sendProposals(rn *raft.RawNode, now, retry time.Duration, leading bool) {
	for _, p := range r.proposals {
		if due := p.retryAt == 0 || now >= p.retryAt && !(leading && p.accepted); !due {
			continue
		}
		p.retryAt = now + TickEvery
		if rn.Propose(p.entry) == nil {
			p.accepted, p.retryAt = true, now+retry
		}
	}
}

// sendReads starts a ReadIndex round if a read needs one. The request's context is this member's identity and the
// round's number.
func (r *requests) sendReads(rn *raft.RawNode, now time.Duration, self uint64) {
	if now >= r.tryAgain && slices.ContainsFunc(r.reads, func(read *request) bool { return read.index == 0 }) {
		r.try, r.tryAgain = r.try+1, now+readRetry
		rn.ReadIndex(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, self), r.try))
	}
}

// resend makes every request due at once, after a change of leader.
func (r *requests) resend() {
	r.tryAgain = 0
	for _, p := range r.proposals {
		p.retryAt = 0
	}
}

// confirmed records the leader's answer to a ReadIndex round in the reads that it serves.
func (r *requests) confirmed(answer raft.ReadState) {
	if len(answer.RequestCtx) != 16 {
		return
	}
	try := binary.BigEndian.Uint64(answer.RequestCtx[8:])
	for _, read := range r.reads {
		if read.index == 0 && read.try <= try {
			read.index, r.tryAgain = answer.Index, 0
		}
	}
}

// end answers the requests of a list that match, and removes them.
func (r *requests) end(list *[]*request, match func(*request) bool, result any, err error) {
	*list = slices.DeleteFunc(*list, func(q *request) bool {
		done := match(q)
		if done {
			r.out.answer(q.token, result, err)
		}
		return done
	})
}

// fail gives up the matching requests, with ErrUnknown for a proposal that raft has accepted and ErrNoQuorum otherwise.
func (r *requests) fail(match func(*request) bool) {
	r.end(&r.proposals, func(p *request) bool { return p.accepted && match(p) }, nil, ErrUnknown)
	r.end(&r.proposals, match, nil, ErrNoQuorum)
	r.end(&r.reads, match, nil, ErrNoQuorum)
}
