package persist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"time"

	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/internal/clock"
	"valkey/internal/slot"
	"valkey/server/cluster/routing"
	"valkey/server/commands/persistence"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/change"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

const (
	// uploadPartsMax is how many chunks of an uploaded file may be queued for the loader.
	uploadPartsMax = 16
	// uploadSilenceMax ends an upload whose client has vanished without closing its connection.
	uploadSilenceMax = 30 * time.Second
	// uploadCheckEvery is how often an upload checks that it can continue, for example that its client is still connected.
	uploadCheckEvery = 100 * time.Millisecond
)

// The reasons for which an upload fails.
var (
	errUploadDemoted = errors.New("the server has become a replica")
	errUploadBlocked = errors.New("the server takes no writes: it is paused, or has no set of strict mode")
	errUploadSilent  = errors.New("the client was silent for too long")
	errUploadSlots   = errors.New("slots are moving, or the file has keys of slots that this node does not own")
	errUploadTooBig  = errors.New("its data does not fit into maxmemory")
	errUploadNoRoom  = fmt.Errorf("it does not fit beside the present data: %w [no-room-beside]", store.ErrNoMemory)
)

// Uploads implements persistence.Uploads (LOADRDB): it replaces a primary's data by an RDB file that a client sends.
// The file is loaded beside the data, so clients see all of the old data or all of the new, and a file that fails
// changes nothing. If memory cannot hold both, the file is staged on disk instead (uploadstaged.go). The engine lock
// guards Uploads.
type Uploads struct {
	s            *Storage
	dropReplicas func()
	// holding is the engine state that is set while an upload makes the server refuse writes.
	holding state.Set
	// current is the latest upload, or nil.
	current *upload
	// resident lists the uploads whose keys are in memory. An upload stays here briefly after it has ended.
	resident []*upload
	// history is the replication id that the server took at the latest restore.
	history string
}

// upload is the state of one LOADRDB transfer.
type upload struct {
	client  uint64
	heardMs clock.Instant
	// missing is how many bytes of the file the client has yet to send.
	missing int64
	// parts carries the file's chunks to the loader, and is closed after the last. A chunk that finds it full is refused,
	// and the client sends it again.
	parts chan []byte
	// commit signals that the client has committed the upload. Its capacity is 1.
	commit chan struct{}
	// ended is closed when err is set.
	ended  chan struct{}
	err    error
	status persistence.UploadStatus

	// slots holds the hash slots of the file's keys, in cluster mode.
	slots slot.Set

	// spare holds the loaded keys, and after a commit the old ones, until they are dropped. Otherwise it is nil.
	spare *store.SpareDBs
	// libraryBytes is the memory that C modules have allocated for the loaded keys.
	libraryBytes int
}

// Open initializes a zero Uploads, and attaches it to the engine.
func (u *Uploads) Open(s *Storage, dropReplicas func()) {
	u.s = s
	u.dropReplicas = dropReplicas
	u.holding = s.engine.States.New()
	engine.Register[*Uploads](s.engine, u)
	engine.Register[persistence.Uploads](s.engine, u)
	s.engine.AddCheck(engine.Check{
		Name: "restore", Stage: engine.StageState, When: u.holding, Parallel: engine.PassesReads,
		Client: refuseWrite, Script: refuseWrite,
	})
}

// refuseWrite refuses write commands while a LOADRDB upload blocks writes. Unlike CLIENT PAUSE it lets PUBLISH pass:
// otherwise a sentinel's commands would queue behind its hello message, and it would find the server down.
func refuseWrite(c *engine.Call) engine.Verdict {
	if c.Flags().Has(command.Write) {
		return engine.Refuse(engine.ErrRestoring)
	}
	return engine.Proceed()
}

// HoldsWrites reports whether clients' writes are being refused until an upload ends.
func (u *Uploads) HoldsWrites() bool { return u.s.engine.States.Any(u.holding) }

// BeganHistory reports whether the server's current replication history began with a restore.
func (u *Uploads) BeganHistory() bool { return u.history == u.s.history.ID() }

// Begin implements persistence.Uploads.
func (u *Uploads) Begin(cl *session.Client, size int64) error {
	if name := u.misledModule(); name != "" {
		return persistence.ErrUploadModule(name)
	}
	return u.start(cl, size, u.run)
}

func (u *Uploads) misledModule() string {
	if host := engine.Feature[Libraries](&u.s.engine.Parts); host != nil {
		return host.MisledByUpload()
	}
	return ""
}

// Fits implements persistence.Uploads.
func (u *Uploads) Fits(bytes int64) bool {
	needed := int(min(max(bytes, 0), math.MaxInt/2)) + snapshot.SpareBytes + loadBytes
	return u.misledModule() == "" && u.s.engine.Memory.CanStore(needed)
}

// DiskRoom implements persistence.Uploads.
func (u *Uploads) DiskRoom() (bytes int64, limited bool) {
	s := u.s
	load := s.disklessLoad()
	storesCopy := s.isReplica() && (load == configs.DisklessLoadDisabled || load == configs.DisklessLoadOnEmptyDB)
	if !storesCopy && !s.config.Appendonly && len(s.config.Save) == 0 {
		return 0, false
	}
	return u.DiskSpace()
}

// DiskSpace implements persistence.Uploads.
func (u *Uploads) DiskSpace() (bytes int64, known bool) {
	return u.s.freeSpace(filepath.Dir(u.s.DataFile()))
}

func (u *Uploads) start(cl *session.Client, size int64, run func(ctx context.Context, up *upload, size int64)) error {
	s := u.s
	u.End(cl)
	u.check()
	switch {
	case s.isReplica():
		return persistence.ErrUploadRole
	case s.Loading():
		return s.engine.LoadingError()
	case u.current != nil && u.current.err == nil:
		return persistence.ErrUploadTaken
	case size <= 0:
		return persistence.ErrUploadSize
	}
	up := &upload{
		client: cl.ID, heardMs: s.engine.Now(), missing: size, status: persistence.UploadStatus{State: "loading"},
		parts: make(chan []byte, uploadPartsMax), commit: make(chan struct{}, 1), ended: make(chan struct{}),
	}
	u.current = up
	s.engine.Memory.SetStaged(u.stagedBytes)
	s.log.Info().Str("client", s.engine.Front.ClientForLog(cl)).Int64("bytes", size).Msg("LOADRDB: receiving a file")
	s.engine.Workers.Go(func(ctx context.Context) { u.watch(ctx, up) })
	s.engine.Workers.Go(func(ctx context.Context) { run(ctx, up, size) })
	return nil
}

// stagedBytes returns the memory that uploads use, including the buffers of the current upload's client.
func (u *Uploads) stagedBytes() (n int) {
	e := u.s.engine
	if u.current != nil {
		if cl := e.Front.Clients.ByID(u.current.client); cl != nil {
			n = min(cl.Memory, e.Front.ClientMemory())
		}
	}
	for _, up := range u.resident {
		n += up.spare.Bytes() + min(max(up.libraryBytes, 0), int(e.Observers.Memory().Dataset))
	}
	return n
}

// hold runs one step of an upload's load under the engine lock, and accounts for the memory that the step allocates.
func (u *Uploads) hold(up *upload, f func()) {
	u.s.Hold(func() {
		before := u.s.engine.Observers.Memory().Dataset
		f()
		up.libraryBytes += int(u.s.engine.Observers.Memory().Dataset - before)
		u.checkSize(up, up.spare.Bytes()+up.libraryBytes)
	})
}

// checkSize fails an upload whose keys take clearly more than both maxmemory and the current data. The margin lets the
// backup of a full server be restored: writes overshoot the limit, and a load lays the same keys out differently.
func (u *Uploads) checkSize(up *upload, bytes int) {
	const marginParts = 8
	limit, needed := u.s.config.Maxmemory, uint64(max(bytes, 0))
	if limit == 0 || needed <= limit {
		return
	}
	present := u.s.store.Used() - u.s.store.Garbage() - u.stagedBytes()
	limit = max(limit, uint64(max(present, 0)))
	if needed > limit+limit/marginParts {
		u.end(up, errUploadTooBig)
	}
	up.status.Warning = "the file's data fills maxmemory, so keys may be evicted or writes refused"
}

// slotNoter returns a callback that adds each key's hash slot to up.slots, or nil outside a cluster.
func (u *Uploads) slotNoter(up *upload) func(db int, key []byte) {
	if !u.s.config.ClusterEnabled {
		return nil
	}
	return func(_ int, key []byte) { up.slots.Add(slot.Of(key)) }
}

// ownsSlots reports whether this cluster node owns the slot of every key in the upload, and no slots are moving.
func (u *Uploads) ownsSlots(up *upload) bool {
	parts := &u.s.engine.Parts
	mover, view := routing.MoverOf(parts), routing.View(parts)
	if exports, imports := mover.Jobs().Running(); exports || imports || mover.OpenSlots() != "" {
		return false
	}
	if m := u.s.slotMap(); m != nil && !m.Prepared.Empty() {
		return false
	}
	for n := range up.slots.All() {
		if view.Owner(n) != view.Myself {
			return false
		}
	}
	return true
}

// admit checks that a committed upload may replace the data: the server must allow such a change now, own the keys'
// slots in a cluster, and be free to destroy its current data (see mayDiscard). Otherwise it ends the upload.
func (u *Uploads) admit(up *upload, next successor) (consent permit, admitted bool) {
	u.check()
	if !u.s.engine.Changes.Allows(change.Replacement) {
		u.end(up, errUploadBlocked)
	}
	if u.s.engine.Clustered() && !u.ownsSlots(up) {
		u.end(up, errUploadSlots)
	}
	consent, err := u.s.mayDiscard(next)
	if err != nil {
		u.end(up, err)
	}
	return consent, up.err == nil
}

// describe copies the results of the load into the status that the client polls.
func (u *Uploads) describe(up *upload, loaded snapshot.Loaded) {
	up.status.Keys, up.status.Expired = loaded.Keys, loaded.Expired
	if loaded.Aux[rdb.AuxIndexes] != "" && engine.Feature[snapshot.IndexDefinitions](&u.s.engine.Parts) == nil {
		up.status.Warning = "the file's search indexes are left out, as the search module is not loaded"
	}
}

// of returns the client's upload and resets its idle timer. It returns an error if there is none or it has failed.
func (u *Uploads) of(cl *session.Client) (*upload, error) {
	up := u.current
	switch {
	case up == nil || up.client != cl.ID:
		return nil, persistence.ErrNoUpload
	case up.err != nil:
		return nil, persistence.ErrUploadFailed(up.err)
	}
	up.heardMs = u.s.engine.Now()
	return up, nil
}

// Append implements persistence.Uploads.
func (u *Uploads) Append(cl *session.Client, part []byte) (taken bool, err error) {
	up, err := u.of(cl)
	switch {
	case err != nil:
		return false, err
	case len(part) == 0 || int64(len(part)) > up.missing:
		return false, persistence.ErrUploadSize
	case up.status.State != "loading": // The loader has reached the end of the snapshot, so any further bytes are ignored.
		return true, nil
	case len(up.parts) == cap(up.parts):
		return false, nil
	}
	up.parts <- bytes.Clone(part)
	up.missing -= int64(len(part))
	if up.missing == 0 {
		close(up.parts)
	}
	return true, nil
}

// Status implements persistence.Uploads.
func (u *Uploads) Status(cl *session.Client) (persistence.UploadStatus, error) {
	up, err := u.of(cl)
	if err != nil {
		return persistence.UploadStatus{}, err
	}
	return up.status, nil
}

// HoldWrites implements persistence.Uploads.
func (u *Uploads) HoldWrites(cl *session.Client) error {
	_, err := u.of(cl)
	if err == nil {
		u.s.engine.States.Set(u.holding|state.Restoring, true)
	}
	return err
}

// Commit implements persistence.Uploads. It only signals the upload's goroutine. If the command swapped the data
// itself, strict mode would hold its reply until the replicas had finished their full syncs.
func (u *Uploads) Commit(cl *session.Client) error {
	up, err := u.of(cl)
	switch {
	case err != nil:
		return err
	case up.status.State == "loading":
		return persistence.ErrUploadNotDone
	case len(up.commit) == 0:
		up.commit <- struct{}{}
	}
	return nil
}

// End implements persistence.Uploads.
func (u *Uploads) End(cl *session.Client) {
	if up := u.current; up != nil && up.client == cl.ID {
		u.end(up, ErrUnwanted)
		u.current = nil
	}
}

func (u *Uploads) end(up *upload, why error) {
	if up.err != nil {
		return
	}
	up.err = why
	close(up.ended)
	u.s.engine.States.Set(u.holding|state.Restoring, false)
	if up.status.State == "loading" || up.status.State == "loaded" {
		u.s.log.Info().Err(why).Msg("LOADRDB is given up, and the data stays as it is")
	}
}

// check ends the current upload if it cannot continue.
func (u *Uploads) check() {
	switch up, e := u.current, u.s.engine; {
	case up == nil:
	case e.Front.Clients.ByID(up.client) == nil:
		u.end(up, ErrUnwanted)
	case u.s.isReplica():
		u.end(up, errUploadDemoted)
	case e.Now().MsSince(up.heardMs) > uploadSilenceMax.Milliseconds():
		u.end(up, errUploadSilent)
	case up.spare != nil && up.status.State != "committed" && !e.Memory.CanStore(snapshot.SpareBytes/2):
		u.end(up, errUploadNoRoom) // The live data has grown into the memory that the upload needs.
	}
}

// watch is the goroutine that calls check periodically, until the upload ends or the server stops.
func (u *Uploads) watch(ctx context.Context, up *upload) {
	for {
		select {
		case <-up.ended:
			return
		case <-ctx.Done():
			u.s.Hold(func() { u.end(up, ErrUnwanted) })
		case <-time.After(uploadCheckEvery):
			u.s.Hold(u.check)
		}
	}
}

// run is the goroutine that loads the file beside the data, and swaps the two if the client commits. It takes the
// engine lock itself.
func (u *Uploads) run(_ context.Context, up *upload, size int64) {
	s := u.s
	var spare *store.SpareDBs
	var o snapshot.LoadOptions
	s.Hold(func() {
		spare = s.store.NewSpareDBs()
		up.spare = spare
		u.resident = append(u.resident, up)
		locked := func(f func()) { u.hold(up, f) }
		o = s.loader.loadOptions(&partReader{up: up}, size, load{into: spare, locked: locked, quit: up.ended})
		s.announce(observe.SpareLoadBegins, nil)
	})
	committed := false
	defer s.Appender.Locked(func() {
		if !committed {
			s.announce(observe.SpareLoadEnded, ErrUnwanted)
		}
		spare.Drop(true)
		up.spare = nil
		u.resident = slices.DeleteFunc(u.resident, func(o *upload) bool { return o == up })
	})
	// This replaces the callback that announces each key: observers hear of the keys only if the upload is committed.
	o.Stored = u.slotNoter(up)
	o.Progress = func(_, keys, expired int64) {
		up.status.Keys, up.status.Expired = keys, expired
	}
	loaded, err := s.loader.loadStream(o)
	var libraries *scripting.Libraries
	s.Hold(func() {
		if err == nil {
			libraries, err = s.loader.readFunctions(loaded.Functions)
		}
		if errors.Is(err, store.ErrNoMemory) {
			err = errUploadNoRoom
		}
		if err != nil {
			u.end(up, err)
			return
		}
		up.status.State = "loaded"
		u.describe(up, loaded)
	})
	select {
	case <-up.ended:
	case <-up.commit:
		s.Appender.Locked(func() {
			var consent permit
			if consent, committed = u.admit(up, successor{evidence: loadedBeside, lineage: descends}); committed {
				u.exchange(consent, spare)
				u.complete(up, loaded, libraries)
			}
		})
	}
}

// exchange swaps the live databases with aside, the second set of databases into which the upload was loaded.
func (u *Uploads) exchange(consent permit, spare *store.SpareDBs) {
	s := u.s
	s.engine.States.Set(state.Restoring, false)
	u.leaveHistory()
	s.announce(observe.RestoreBegins, nil)
	s.announce(observe.SpareLoadEnded, nil)
	consent.exchange(spare)
	s.announce(observe.RestoreEnded, nil)
}

// complete finishes a restore: it installs the file's functions and search indexes, and restarts persistence. The
// file's replication position and slot migrations are ignored.
func (u *Uploads) complete(up *upload, loaded snapshot.Loaded, libraries *scripting.Libraries) {
	s := u.s
	s.engine.Keyspace.AddDirty(loaded.Keys)
	s.scripts.Replace(libraries)
	s.loader.restoreIndexes(loaded, false)
	u.persistAnew()
	up.status.State, up.status.History = "committed", s.history.ID()
	s.log.Info().Int64("keys", loaded.Keys).Str("history", s.history.ID()).
		Msg("LOADRDB: the file has replaced the data, which continues as a new history")
}

// LoadFile replaces the data by a file that a module has named, blocking all clients. Unlike an upload it does not load
// beside the data, so it works with every module. It fails with fs.ErrNotExist for a missing file, and with
// errors.ErrUnsupported in a cluster or while the change gate forbids a replacement.
func (u *Uploads) LoadFile(name string) error {
	s, begun := u.s, false
	if s.engine.Clustered() || !s.engine.Changes.Allows(change.Replacement|change.Unadmitted) {
		return errors.ErrUnsupported
	}
	loaded, found, err := s.loader.replaceByFile(name, successor{lineage: descends}, load{
		into: s.store, locked: s.alreadyLocked,
		begin: func() {
			begun = true
			u.leaveHistory()
		},
	})
	if !found {
		return fs.ErrNotExist
	}
	if begun {
		err = errors.Join(err, s.loader.replaceRest(loaded))
		s.engine.Keyspace.AddDirty(loaded.Keys)
		u.persistAnew()
	}
	return err
}

// leaveHistory is called before a restore replaces the data. The server takes a new replication id from which no
// replica can resume, so every replica takes a full sync. It keeps its offset and its in-sync set, so that strict mode
// and the replicas' guard against data loss see the restore as an ordinary write, newer than anything that they have.
func (u *Uploads) leaveHistory() {
	s, e := u.s, u.s.engine
	if e.Effects.AOF() != nil {
		last := s.Appender.position()
		// The AOF will miss all later writes, so the last position recorded in it must not carry the data id, by which strict
		// mode would take it for complete.
		last.Data = ""
		s.Appender.aof.Mark(last)
	}
	s.Appender.stopLog()
	s.Appender.past.restored = true
	s.Scheduler.Jobs.Abort(ErrUnwanted)
	u.dropReplicas()
	s.history.Outgrow()
	u.history = s.history.ID()
	// No replica receives this FLUSHALL. It advances the offset, and makes strict mode hold reads until the in-sync
	// replicas have the new data.
	e.Effects.RecordWords("FLUSHALL")
	e.Effects.Propagate(false)
	// Until the sentinels reconnect and learn the new replication id, they would promote a replica with the old data.
	e.Front.DisconnectSentinels()
}

// persistAnew is called after a restore has replaced the data. It restarts the AOF and schedules a save.
func (u *Uploads) persistAnew() {
	// These quirks describe the file's writer, which sends no replication stream after an upload.
	u.s.engine.FromRedis, u.s.engine.BareFlushes = false, false
	s := u.s
	s.Scheduler.Jobs.bornEmpty, s.Scheduler.Jobs.unplaced = false, 0
	s.Appender.RestartLog()
	// Replace the old RDB file soon: if the server restarted from it, replicas could not tell that its data is older than
	// theirs.
	if len(s.config.Save) > 0 {
		_, _ = s.Saver.BackgroundSave(engine.SaveSchedule, false) // A failure is logged, and the save points try again.
	}
}

// partReader is an io.Reader over the chunks of a LOADRDB upload. It blocks until the next chunk arrives.
type partReader struct {
	up   *upload
	rest []byte
}

func (r *partReader) Read(b []byte) (int, error) {
	if len(r.rest) == 0 {
		select {
		case r.rest = <-r.up.parts:
		case <-r.up.ended:
			return 0, snapshot.ErrAborted
		}
	}
	if len(r.rest) == 0 {
		return 0, io.EOF
	}
	n := copy(b, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}
