package persist

import (
	"context"
	"io"

	"valkey/frontend/session"
	"valkey/internal/vfs"
	"valkey/server/commands/scripting"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/engine/watching"
	"valkey/server/snapshot"
)

// Stage implements persistence.Uploads.
func (u *Uploads) Stage(cl *session.Client, size int64) error { return u.start(cl, size, u.runStaged) }

// runStaged is the goroutine of an upload that does not fit in memory beside the data. It writes the file to disk and
// vets it. If the client commits, it drops the old data and loads the file. It takes the engine lock itself.
func (u *Uploads) runStaged(ctx context.Context, up *upload, size int64) {
	s := u.s
	temp := copyFile{fs: s.fs, syncBytes: receivedSync}
	s.Hold(func() { temp.temp = s.Scheduler.Jobs.tempFile("rdb") })
	next := successor{lineage: descends}
	f, err := temp.receive(&partReader{up: up})
	if err == nil {
		// Unlink the file now: it stays readable while open, and a crash leaves nothing behind.
		temp.drop()
		defer func() { _ = f.Close() }() // The file is only read.
		err = s.loader.vet(&next, f, load{locked: s.Hold, quit: up.ended, seen: u.slotNoter(up)})
	}
	s.Hold(func() {
		if err != nil {
			u.end(up, err)
			return
		}
		up.status.State = "loaded"
		u.checkSize(up, next.storedBytes)
	})
	select {
	case <-up.ended:
	case <-up.commit:
		l := &stagedLoad{u: u, up: up}
		l.run(ctx, next, f, size)
	}
}

// stagedLoad loads a staged file into the live databases. Once the old data is gone, the load continues even if the
// upload's client disconnects.
type stagedLoad struct {
	u       *Uploads
	up      *upload
	consent permit
	// running is true while this load owns the databases. The engine lock guards it.
	running bool
	cancel  context.CancelFunc
}

func (l *stagedLoad) run(ctx context.Context, next successor, f vfs.File, size int64) {
	s := l.u.s
	wanted, cancel := context.WithCancel(ctx)
	defer cancel()
	l.cancel = cancel
	var o snapshot.LoadOptions
	s.Appender.Locked(func() {
		if l.consent, l.running = l.u.admit(l.up, next); l.running {
			l.begin(size)
		}
		o = s.loader.loadOptions(io.NewSectionReader(f, 0, size), size, load{
			into: s.store, locked: l.hold, quit: wanted.Done(),
		})
	})
	if !l.running {
		return
	}
	loaded, err := s.loader.loadStream(o)
	if ctx.Err() != nil { // A stopping server must stay in the loading state, or it would save partial data.
		return
	}
	s.Appender.Locked(func() { l.end(loaded, err) })
}

func (l *stagedLoad) begin(size int64) {
	s := l.u.s
	l.up.status.State = "replacing"
	s.engine.States.Set(state.Restoring, false)
	l.u.leaveHistory()
	l.consent.flushForLoad()
	s.loader.beginLoading(size, false)
	s.announce(observe.FileLoadBegins, nil)
}

// hold runs a step of the load under the engine lock.
func (l *stagedLoad) hold(step func()) {
	s := l.u.s
	s.Hold(func() {
		if l.continues() {
			step()
			l.up.status.Keys = s.loader.keys
		}
	})
}

// continues reports whether the load still owns the databases. It fails the load if the cluster has made this node a
// replica, since a full sync is about to take them over.
func (l *stagedLoad) continues() bool {
	if l.running && l.u.s.isReplica() {
		l.fail(errUploadDemoted)
	}
	return l.running
}

func (l *stagedLoad) end(loaded snapshot.Loaded, err error) {
	if !l.continues() {
		return
	}
	s := l.u.s
	var libraries *scripting.Libraries
	if err == nil {
		libraries, err = s.loader.readFunctions(loaded.Functions)
	}
	if err != nil {
		l.fail(err)
		return
	}
	s.loader.endLoading()
	s.announce(observe.LoadEnded, nil)
	for db := range s.store.Databases() { // Keys have appeared that clients watch or wait for.
		s.engine.Watches.Replacing(db, watching.NoDB)
		s.engine.Waiting.DatabaseChanged(db)
	}
	l.u.describe(l.up, loaded)
	l.u.complete(l.up, loaded, libraries)
}

// fail abandons the load and leaves the server empty. In strict mode the server also loses its replication position, so
// that a replica takes over with the former data. Otherwise the replicas sync from the empty server, and the fleet can
// take the next restore at once.
func (l *stagedLoad) fail(why error) {
	s := l.u.s
	l.running = false
	l.cancel()
	l.consent.flush(true)
	s.history.Renew()
	if s.strict() {
		s.history.Void()
	}
	s.Scheduler.Jobs.bornEmpty = true
	s.loader.endLoading()
	s.announce(observe.LoadEnded, why)
	s.Appender.RestartLog()
	l.u.end(l.up, why)
	s.log.Error().Err(why).Msg("LOADRDB has failed after the old data was dropped, so the server is empty")
}
