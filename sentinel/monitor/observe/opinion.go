package observe

import (
	"time"

	"valkey/protocol/syncset"
)

// ShrinkField is the field of SENTINEL PRIMARY in which a sentinel names the in-sync set of one that it wants to issue.
const ShrinkField = "sync-wanted-set"

// AnySet is the value of ShrinkField from a sentinel that leaves the choice to the others.
const AnySet = "any"

const (
	// opinionPeriod is the least time between two questions for a peer's opinion.
	opinionPeriod = 50 * time.Millisecond
	// objectionLasts is how long a silent peer's objection stands. It outlasts TCP's pauses on a lossy network.
	objectionLasts = 30 * time.Second
)

// opinion is what a peer has last said about leaving the primary alone.
type opinion struct {
	// askedAt is when the last question was sent, and answeredAt is when the last one that has a reply was sent.
	askedAt, answeredAt time.Duration
	// wanted is the value of ShrinkField in that reply.
	wanted string
	// isWithheld is set if this sentinel lacks the permission to ask.
	isWithheld bool
}

// Agrees reports whether the peer wants to issue the in-sync set with the given number, by a question that was sent at
// since or later. Otherwise it asks again when that is due. A peer that may not be asked is taken to agree.
func (p *Peer) Agrees(set syncset.Number, since time.Duration) bool {
	f, o := p.Fleet, &p.opinion
	if o.answeredAt >= since && (o.isWithheld || o.wanted == set.String() || o.wanted == AnySet) {
		return true
	}
	isAwaited := o.askedAt > o.answeredAt && o.askedAt >= p.UpSince()
	if isAwaited || !p.Up() || p.Full() || !f.Timer.Due(o.askedAt+opinionPeriod) {
		return false
	}
	asked := f.Now
	o.askedAt = asked
	p.request(func(r Reply) {
		o.answeredAt = asked
		o.wanted = r.fields()[ShrinkField]
		o.isWithheld = Forbidden(r.Text)
	}, []string{"SENTINEL", "MASTER", f.Name})
	return false
}

// Objects reports whether the peer has lately answered a question that was sent at since or later. That is an objection
// if [Peer.Agrees] is false.
func (p *Peer) Objects(since time.Duration) bool {
	return p.opinion.answeredAt >= max(since, p.Fleet.Now-objectionLasts)
}
