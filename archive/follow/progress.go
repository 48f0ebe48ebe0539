package follow

import (
	"slices"
	"sync"
	"sync/atomic"

	"valkey/archive/object"
	"valkey/internal/wake"
)

// progress is what the goroutines of one chain tell each other.
type progress struct {
	// hasBegun is set once a segment has been cut, so that all members have the start of the chain.
	hasBegun atomic.Bool
	// awaitsBase is set while a base has yet to find its segment.
	awaitsBase atomic.Bool
	// baseSecond is that of some base which leads to the last segment, or 0 if none is known.
	baseSecond atomic.Int64
	// wantsUsers asks for the users to be stored again, since the place may have lost them with the base.
	wantsUsers atomic.Bool
	// cluster is the id of the primary's strict cluster or "", and nil until the primary has been asked.
	cluster atomic.Pointer[string]
	// advanced wakes the report to the primary.
	advanced chan struct{}

	mu sync.Mutex
	// stored has the last segments that are in the place, and is never empty.
	stored []object.Segment
}

func newProgress(tail object.Segment) *progress {
	return &progress{advanced: make(chan struct{}, 1), stored: []object.Segment{tail}}
}

func (p *progress) store(s object.Segment) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.awaitsBase.Load() {
		p.stored = nil
	}
	p.stored = append(p.stored, s)
	wake.Up(p.advanced)
}

func (p *progress) tail() object.Segment {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.stored[len(p.stored)-1]
}

// reaching returns the first segment that ends at or after offset, among those stored since awaitsBase was set.
func (p *progress) reaching(offset int64) (s object.Segment, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.IndexFunc(p.stored, func(s object.Segment) bool { return s.End >= offset }); i >= 0 {
		return p.stored[i], true
	}
	return s, false
}
