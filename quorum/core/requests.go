package core

import (
	"encoding/binary"
	"slices"
	"time"

	"go.etcd.io/raft/v3"

	"valkey/quorum/core/roster"
)

// request is a proposal or a confirmed read that a caller waits for.
type request struct {
	token    any
	deadline time.Duration

	// Of a proposal. Once raft has accepted it, it may be applied whatever happens here.
	seq      uint64
	entry    []byte
	retryAt  time.Duration
	accepted bool

	// Of a read: the first try that began after it came, and the commit index that the leader has confirmed, or 0.
	try, index uint64
}

// requests are this member's requests that are under way, oldest first.
//
// A proposal is sent again when the leader changes and after a while without an answer. That is safe because it carries
// its number, and the roster remembers which numbers have been applied.
//
// A read is raft's ReadIndex. One try is under way at a time, and its answer serves all reads that came before it.
type requests struct {
	out       *Effects
	proposals []*request
	reads     []*request
	seq       uint64        // of the last proposal
	try       uint64        // of the last try; each has a new number, so that an old answer serves no new read
	tryAgain  time.Duration // when the try under way is given up; 0 without one
}

// full reports whether the next proposal would push the oldest out of the window that the roster remembers.
func (r *requests) full() bool {
	return len(r.proposals) > 0 && r.seq+1-r.proposals[0].seq >= roster.WindowSize
}

// sendProposals gives raft the proposals that are due. A leader's own log loses nothing, so it proposes each once.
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

// sendReads begins a try if a read needs one. Its name is this member's identity and the try's number.
func (r *requests) sendReads(rn *raft.RawNode, now time.Duration, self uint64) {
	if now >= r.tryAgain && slices.ContainsFunc(r.reads, func(read *request) bool { return read.index == 0 }) {
		r.try, r.tryAgain = r.try+1, now+readRetry
		rn.ReadIndex(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, self), r.try))
	}
}

// resend makes every request due: there is a new leader.
func (r *requests) resend() {
	r.tryAgain = 0
	for _, p := range r.proposals {
		p.retryAt = 0
	}
}

// confirmed takes the leader's answer to a try.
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

// fail gives up the requests that match.
func (r *requests) fail(match func(*request) bool) {
	r.end(&r.proposals, func(p *request) bool { return p.accepted && match(p) }, nil, ErrUnknown)
	r.end(&r.proposals, match, nil, ErrNoQuorum)
	r.end(&r.reads, match, nil, ErrNoQuorum)
}
