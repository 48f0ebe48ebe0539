package follow

import (
	"cmp"
	"sync"
	"time"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/protocol/archival"
)

// health collects what the jobs of a chain have found. Any goroutine may use it.
type health struct {
	mu sync.Mutex
	// audited is the gravest finding of the last audit, or "".
	audited archival.Fault
	// usersAt is when the stored users were last known to be the primary's.
	usersAt time.Time
	proofs  map[stretchID]proof
	// provenAt is the time of the oldest proof, as of when all stretches last had one.
	provenAt time.Time
}

type stretchID struct {
	chain string
	base  object.Base
}

func idOf(s catalog.Stretch) stretchID { return stretchID{s.Chain.Name, s.Base.Base} }

// proof is the outcome of the reading of a stretch that began at a time.
type proof struct {
	catalog.Proof
	at time.Time
	// faultySince is the time of the first of the readings in a row that have found faults.
	faultySince time.Time
}

func newHealth() *health { return &health{usersAt: time.Now(), proofs: map[stretchID]proof{}} }

func (h *health) verdict() archival.Verdict {
	h.mu.Lock()
	defer h.mu.Unlock()
	v := archival.NoVerdict()
	if !h.provenAt.IsZero() {
		v.ProvenAge = seconds(time.Since(h.provenAt))
	}
	switch {
	case h.audited == archival.Broken, h.audited == archival.Unreplayable:
		v.Fault = h.audited
	case time.Since(h.usersAt) > graceMax:
		v.Fault = archival.NoUsers
	case h.audited != "":
		v.Fault = h.audited
	}
	return v
}

func (h *health) setAudited(f archival.Fault) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.audited = f
}

func (h *health) confirmUsers() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.usersAt = time.Now()
}

func (h *health) proofOf(s catalog.Stretch) proof {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.proofs[idOf(s)]
}

// update adds proofs, and drops those of other stretches than kept. It reports whether the faults may have changed.
func (h *health) update(added map[stretchID]proof, kept []catalog.Stretch) (hasNews bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for id, p := range added {
		hasNews = hasNews || len(p.Faults)+len(h.proofs[id].Faults) > 0
		if len(p.Faults) > 0 {
			p.faultySince = cmp.Or(h.proofs[id].faultySince, p.at)
		}
		h.proofs[id] = p
	}
	left, oldest := map[stretchID]proof{}, time.Now()
	for _, s := range kept {
		p := h.proofs[idOf(s)]
		left[idOf(s)], oldest = p, earlier(oldest, p.at)
		delete(h.proofs, idOf(s))
	}
	for _, dropped := range h.proofs {
		hasNews = hasNews || len(dropped.Faults) > 0
	}
	if len(kept) > 0 && !oldest.IsZero() {
		h.provenAt = oldest
	}
	h.proofs = left
	return hasNews
}

// faults returns all that reading back has found.
func (h *health) faults() (all []error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, p := range h.proofs {
		all = append(all, p.Faults...)
	}
	return all
}
