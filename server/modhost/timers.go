//go:build cgo

package modhost

import (
	"container/heap"
	"slices"
	"time"
	"unsafe"

	"valkey/internal/clock"
	"valkey/server/engine/state"
)

type timer struct {
	id uint64
	// due is when the timer fires. Only its monotonic time counts.
	due clock.Reading
	// place is the timer's index in the heap, or -1 while its callback runs.
	place    int
	module   *Module
	db       int
	function callback
	data     unsafe.Pointer
}

// timers holds the timers of all modules.
type timers struct {
	due    timerHeap
	byID   map[uint64]*timer
	lastID uint64
}

// timerHeap is a heap.Interface, with the next timer first.
type timerHeap []*timer

func (h timerHeap) Len() int { return len(h) }

func (h timerHeap) Less(i, j int) bool {
	later := h[j].due.Sub(h[i].due)
	return later > 0 || later == 0 && h[i].id < h[j].id
}

func (h timerHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].place, h[j].place = i, j
}

func (h *timerHeap) Push(x any) {
	t := x.(*timer)
	t.place, *h = len(*h), append(*h, t)
}

func (h *timerHeap) Pop() any {
	last := len(*h) - 1
	t := (*h)[last]
	t.place = -1
	(*h)[last] = nil
	*h = (*h)[:last]
	return t
}

func (all *timers) anyOf(m *Module) bool {
	return slices.ContainsFunc(all.due, func(t *timer) bool { return t.module == m })
}

func (all *timers) remove(t *timer) {
	delete(all.byID, t.id)
	if t.place >= 0 {
		heap.Remove(&all.due, t.place)
	}
}

// removeAll removes the timers of a module that is being unloaded.
func (all *timers) removeAll(m *Module) {
	for _, t := range all.byID {
		if t.module == m {
			all.remove(t)
		}
	}
}

// fire runs the timers that are due, and returns when the next one is, or 0. Timers may write, so they wait
// during a load, and while the data may not change.
func (all *timers) fire() (nextMs clock.Instant) {
	if len(all.due) == 0 || host.engine.States.Any(state.Loading) || !host.changes.mayStart(nil) {
		return 0
	}
	now := clock.Read()
	for fired := 0; fired < timersPerStep && len(all.due) > 0 && now.Sub(all.due[0].due) >= 0; fired++ {
		t := heap.Pop(&all.due).(*timer)
		ctx := host.enter(t.module, nil)
		ctx.db = t.db
		t.function.call(ctx.word(), uintptr(t.data))
		ctx.leave()
		all.remove(t)
	}
	if len(all.due) == 0 {
		return 0
	}
	return all.due[0].due.Instant() + 1
}

// timerMsMax caps a timer's period at over a century, so that it fits in a time.Duration.
const timerMsMax = 1 << 42

func apiCreateTimer(ctx *Context, ms int64, function callback, data unsafe.Pointer) uint64 {
	all := &host.timers
	if all.byID == nil {
		all.byID = map[uint64]*timer{}
	}
	all.lastID++
	t := &timer{
		id: all.lastID, due: clock.Read().Add(time.Duration(min(max(ms, 0), timerMsMax)) * time.Millisecond),
		module: ctx.module, db: ctx.db, function: function, data: data,
	}
	all.byID[t.id] = t
	heap.Push(&all.due, t)
	return t.id
}

func apiGetTimerInfo(ctx *Context, id uint64, leftMs *uint64, data *unsafe.Pointer) error {
	t := host.timers.byID[id]
	if t == nil || t.module != ctx.module {
		return errFailed
	}
	setOptional(leftMs, uint64(max(t.due.Sub(clock.Read()).Milliseconds(), 0)))
	setOptional(data, t.data)
	return nil
}

func apiStopTimer(ctx *Context, id uint64, data *unsafe.Pointer) error {
	err := apiGetTimerInfo(ctx, id, nil, data)
	if err == nil {
		host.timers.remove(host.timers.byID[id])
	}
	return err
}
