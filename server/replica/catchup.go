package replica

import (
	"errors"
	"time"

	"valkey/server/repl"
	"valkey/server/repl/link"
	"valkey/server/replica/core"
)

// In a catch-up, a replica replays the stream that its primary has retained for it beyond the backlog. To clients,
// sentinels and scripts that looks like a full sync: the link is down, and nothing is acknowledged or published.

// errSlowCatchUp ends a catch-up in favor of a full sync.
var errSlowCatchUp = errors.New("replaying the missed writes would take longer than a full sync")

// beginCatchUp is called under the engine lock, before the first command of the stream.
func (f *primaryLink) beginCatchUp() {
	h := f.r.history
	f.catchUp = core.NewCatchUp(h.Offset(), f.answer.Goal, core.Size{
		Keys: f.r.Storage.Keys(), MemoryBytes: f.r.Engine.Store.Used(),
		SnapshotBytes: f.r.Storage.Persistence().AOF.BaseSize,
	})
	h.Keep(repl.KeepNothing) // Only acknowledgements would move that offset on.
	f.r.Log.Info().Int64("bytes", f.answer.Goal-h.Offset()).Msg("Catching up with the writes that this server has missed")
}

// receive waits for the next commands of the stream.
func (f *primaryLink) receive(l *link.Link) (*link.Batch, error) {
	if f.catchUp == nil {
		return l.Next()
	}
	began := time.Now()
	b, err := l.Next()
	f.catchUp.Waited(time.Since(began))
	return b, err
}

// stepCatchUp is called without the engine lock, after a part of the stream whose execution began at the given time.
func (f *primaryLink) stepCatchUp(l *link.Link, began time.Time) error {
	if offset, _ := l.Offsets(); offset < f.catchUp.Goal {
		if !f.catchUp.Pays(offset, time.Since(began)) {
			f.wantsFullSync = true
			return errSlowCatchUp
		}
		return nil
	}
	f.r.Storage.Hold(func() { f.catchUp = nil })
	return f.caughtUp(l)
}
