// Package hotkeys finds the keys that clients use most, for HOTKEYS. A Sampler picks a few accesses, and the Tracker
// counts those in windows of time. Its memory is bounded by hotkeys-top-k, whatever the number of keys.
package hotkeys

import (
	"bytes"
	"cmp"
	"math"
	"slices"
	"time"

	"valkey/configs"
	"valkey/store"
)

// Tracker counts key accesses in the current time window, and keeps the counts of the last finished window. The engine
// lock guards it; commands that read in parallel must take turns to call Add.
type Tracker struct {
	config    *configs.Server
	monotonic func() int64

	open summary
	// openedNs is the monotonic time at which the open window began.
	openedNs int64
	last     window
}

// window is a finished time window. The zero value means that there is none.
type window struct {
	summary
	// length is how long the window really lasted, which is up to twice hotkeys-window-seconds.
	length time.Duration
	// percent is the percentage of the accesses that were sampled.
	percent int64
}

// New returns a tracker that follows the hotkeys directives. monotonic reads nanoseconds.
func New(config *configs.Server, monotonic func() int64) *Tracker {
	return &Tracker{config: config, monotonic: monotonic, open: newSummary()}
}

// Add counts an access that a Sampler has picked, while hotkeys-top-k is not 0.
func (t *Tracker) Add(a Access) { t.open.add(a, int(t.config.HotkeysTopK)) }

// Rotate finishes the open window if it is due. A window that has lasted more than twice its length, as in a stall, is
// out of date and is dropped.
func (t *Tracker) Rotate() {
	if t.config.HotkeysTopK == 0 {
		return
	}
	length, wanted := time.Duration(t.monotonic()-t.openedNs), time.Duration(t.config.HotkeysWindowSeconds)*time.Second
	switch {
	case length > 2*wanted:
		t.Reset()
	case length >= wanted:
		t.last = window{t.open, length, t.config.HotkeysSamplingPercentage}
		t.reopen()
	}
}

func (t *Tracker) reopen() { t.open, t.openedNs = newSummary(), t.monotonic() }

// Reconfigure follows a change of the directives. The last window stays, unless tracking is now off.
func (t *Tracker) Reconfigure() {
	t.reopen()
	if t.config.HotkeysTopK == 0 {
		t.last = window{}
	}
}

// Reset forgets both windows.
func (t *Tracker) Reset() {
	t.reopen()
	t.last = window{}
}

// DropDB forgets the keys of a database.
func (t *Tracker) DropDB(db int) { t.drop(func(k identity) bool { return k.db == db }) }

// DropSlot forgets the keys of a hash slot. The store must keep its keys by slots.
func (t *Tracker) DropSlot(slot int) {
	t.drop(func(k identity) bool { return store.SlotOf(k.hash) == slot })
}

func (t *Tracker) drop(gone func(identity) bool) {
	t.open.drop(gone)
	t.last.drop(gone)
}

// Key is a frequently accessed key.
type Key struct {
	Name []byte
	DB   int
	// PerSecond is the rate of accesses, as estimated from the samples.
	PerSecond int64
}

// Hottest lists the keys of the last finished window, the most used first.
func (t *Tracker) Hottest() []Key {
	t.Rotate()
	w := &t.last
	keys := make([]Key, len(w.counters))
	for i, c := range w.counters {
		middle := float64(c.count) - float64(c.inherited)/2
		keys[i] = Key{c.name, c.db, int64(math.Round(middle * 100 / float64(w.percent) / w.length.Seconds()))}
	}
	slices.SortFunc(keys, func(a, b Key) int {
		return cmp.Or(cmp.Compare(b.PerSecond, a.PerSecond), bytes.Compare(a.Name, b.Name), cmp.Compare(a.DB, b.DB))
	})
	return keys[:min(len(keys), int(t.config.HotkeysTopK))]
}

// LastWindow returns how many accesses the last finished window has counted, and how long it was; zeros if there is
// none.
func (t *Tracker) LastWindow() (samples uint64, length time.Duration) {
	return t.last.accesses, t.last.length
}
