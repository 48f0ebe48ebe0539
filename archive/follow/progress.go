package follow

import (
	"slices"
	"sync"
	"sync/atomic"

	"valkey/archive/catalog"
	"valkey/archive/object"
	"valkey/internal/wake"
)

// progress is what the goroutines of one chain tell each other.
type progress struct {
	// hasBegun is set once a segment has been cut, so that all members have the start of the chain.
	hasBegun atomic.Bool
	// awaitsBase is set while a base has yet to find its segment.
	awaitsBase atomic.Bool
	// isAudited is set once the place has been listed, or need not be. base is then the last one that leads to the last
	// segment, or nil.
	isAudited atomic.Bool
	base      atomic.Pointer[catalog.Base]
	// needsRepair asks for a base, since the way to the last segment has a fault.
	needsRepair atomic.Bool
	wantsAudit  atomic.Bool
	// unknown is about the last command that a replay does not know, or nil.
	unknown atomic.Pointer[object.Note]
	// baseSecond is that of some base which leads to the last segment, or 0 if none is known.
	baseSecond atomic.Int64
	// wantsUsers asks for the users to be stored again.
	wantsUsers atomic.Bool
	// usersMicros is the time of the last users that are in the place.
	usersMicros atomic.Int64
	// cluster is the id of the primary's strict cluster or "", and nil until the primary has been asked.
	cluster atomic.Pointer[string]
	// advanced wakes the report to the primary.
	advanced chan struct{}

	// mu also orders the changes of base.
	mu sync.Mutex
	// stored has the last segments that are in the place, and is never empty.
	stored []object.Segment
}

func newProgress(tail object.Segment) *progress {
	p := &progress{advanced: make(chan struct{}, 1), stored: []object.Segment{tail}}
	p.isAudited.Store(tail.History == "")
	return p
}

// addBase announces a base that has just been stored.
func (p *progress) addBase(b *catalog.Base) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.setBase(b)
	p.needsRepair.Store(false)
	p.wantsAudit.Store(true)
}

// replaceBase takes what an audit has found, unless a base has been stored since that believed in one.
func (p *progress) replaceBase(believed, found *catalog.Base) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.base.Load() == believed {
		p.setBase(found)
	}
}

// askForRepair sets needsRepair, under the same condition.
func (p *progress) askForRepair(believed *catalog.Base) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.base.Load() == believed {
		p.needsRepair.Store(true)
	}
}

func (p *progress) setBase(b *catalog.Base) {
	p.base.Store(b)
	if b == nil {
		p.baseSecond.Store(0)
	} else {
		p.baseSecond.CompareAndSwap(0, b.Second)
	}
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
