//go:build cgo

package modhost

import (
	"slices"

	"valkey/store"
)

// worker is the host's store.OpaqueWorker.
type worker struct {
	*saver
	*freer
}

// freer frees modules' values without the engine lock, one at a time. A type with a free_effort callback has agreed to
// that, as Valkey also frees its values in the background.
type freer struct {
	waiting []store.OpaqueValue
	// running is the number of values that the goroutine was given, or 0 without one.
	running int
	// ended is closed by the goroutine after its last value. It is nil if there is no goroutine.
	ended chan struct{}
}

// Free implements store.OpaqueWorker.
func (f *freer) Free(v store.OpaqueValue) {
	t := v.Type.(*DataType)
	staysLoaded := slices.Contains(host.modules, t.module)
	if !t.tellsEffort() || !t.methods.free.exists() || !staysLoaded {
		t.Free(v.Pointer)
		return
	}
	host.saver.AwaitSaves()
	f.waiting = append(f.waiting, v)
	if f.ended == nil {
		f.start()
	}
}

func (f *freer) start() {
	values, ended := f.waiting, make(chan struct{})
	f.waiting = nil
	f.running = len(values)
	f.ended = ended
	go func() { // The goroutine ends after the last value; AwaitFrees waits for that.
		for _, v := range values {
			v.Type.(*DataType).methods.free.callUnlocked(uintptr(v.Pointer))
		}
		close(ended)
		host.mailbox.post(func() {
			if f.ended == ended {
				f.next()
			}
			host.engine.Evictor.Start()
		})
	}()
}

// next waits for the goroutine to end, and starts another for the values that have been queued since.
func (f *freer) next() {
	<-f.ended
	f.ended = nil
	f.running = 0
	if len(f.waiting) > 0 {
		f.start()
	}
}

// Freeing implements store.OpaqueWorker.
func (f *freer) Freeing() int { return f.running + len(f.waiting) }

// AwaitFrees implements store.OpaqueWorker.
func (f *freer) AwaitFrees() {
	for f.ended != nil {
		f.next()
	}
}
