package persist

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"valkey/configs"
	"valkey/internal/datafile"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/cluster/slotmap"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/persist/core"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
	"valkey/store"
)

// Copy is a primary's snapshot that is to replace this server's data in a full sync, with the callbacks that tie the
// load to the replication link.
type Copy struct {
	From io.Reader
	// Size is the snapshot's length in bytes, or 0 if unknown.
	Size int64
	Head snapshot.Head
	// Place is the snapshot's replication id and offset. The id is empty if the primary sent none.
	Place repl.Span
	// Discards is how many bytes at the end of this server's replication stream the snapshot is known to lack.
	Discards int64
	// SameData is true if the old data is an earlier state of the primary's. Clients may then keep reading it while the
	// snapshot loads beside it.
	SameData bool

	// Quit is closed when the full sync is cancelled.
	Quit <-chan struct{}
	// Loading is called when local work begins that may keep From unread for long, so that the link can be kept alive.
	Loading func()
	// Finish is called after a diskless load has parsed the snapshot. Its error fails the full sync.
	Finish func() error

	// The remaining callbacks run under the engine lock.

	// Wanted reports whether the full sync is still current. Once it is not, the load must change nothing.
	Wanted func() bool
	// Lineage returns an error if the snapshot may lack a write that strict mode has acknowledged.
	Lineage func() error
	// Clear is called just before the old data is dropped.
	Clear func()
	// Adopt is called once the snapshot is the data. streamDB is the database that the replication stream has selected.
	Adopt func(streamDB int)
}

// Libraries is what loads need to know from the host of C modules (shared libraries).
type Libraries interface {
	// LoadsBeside reports whether every module supports loading a snapshot beside the old data.
	LoadsBeside() bool
	// MisledByUpload names a module that would lose track of its values if an RDB file uploaded with LOADRDB were loaded
	// while the old data still exists, or returns "".
	MisledByUpload() string
}

func (s *Storage) loadsBeside() bool {
	libraries := engine.Feature[Libraries](&s.engine.Parts)
	return libraries == nil || libraries.LoadsBeside()
}

// SnapshotsMayOverlap reports whether a snapshot may begin while another runs. C modules are told when one begins and
// ends, and expect one at a time.
func (s *Storage) SnapshotsMayOverlap() bool {
	return engine.Feature[Libraries](&s.engine.Parts) == nil
}

// Replace performs the load of a full sync: it replaces the data by c. A failure leaves the old data, or an empty
// server if the old data had already been dropped. Replace takes the engine lock itself, for short periods.
func (s *Storage) Replace(c *Copy) error {
	r := &replacement{Copy: c, s: s, next: successor{lineage: c.Lineage, origin: c.origin()}}
	s.Hold(func() {
		r.route = s.routeOf(c)
		s.crowded = false
		s.Appender.past.restored = s.Appender.past.restored || c.mayFollowRestore(s.history)
	})
	err := r.foresee()
	if err == nil && r.route == core.InPlace {
		r.Loading() // This keeps the replication link alive while the data is set aside.
		if err = r.setAside(); err == nil {
			s.Hold(func() { r.consent, err = s.mayDiscard(r.next) })
		}
	}
	if err != nil {
		return err
	}
	size := "unknown length"
	if c.Size > 0 {
		size = fmt.Sprintf("%d bytes", c.Size)
	}
	if r.route == core.ByFile {
		s.log.Info().Str("size", size).Msg("Full sync: the snapshot goes to disk")
		return r.runByFile()
	}
	s.log.Info().Str("size", size).Msg("Full sync: the snapshot goes to parser")
	return r.run()
}

// runByFile stores the snapshot in a file and checks it before calling run. The file becomes the RDB file, and
// moves on to be the base of the AOF if possible.
func (r *replacement) runByFile() error {
	s := r.s
	var f copyFile
	persistent := false
	s.Hold(func() {
		f = copyFile{fs: s.fs, temp: s.Scheduler.Jobs.tempFile("rdb"), name: s.DataFile(), syncBytes: receivedSync}
		f.warrant = s.preserver.dumpWarrant(f.temp)
		persistent = len(s.config.Save) > 0 || s.config.Appendonly || !s.config.RdbDelSyncFiles
	})
	in, err := f.receive(r.From)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // The file is only read.
	r.From, r.file = in, f.name
	if info, err := in.Stat(); err == nil {
		r.Size = info.Size()
	}
	defer s.Appender.Locked(r.endLoading)
	if err := r.admit(in); err != nil {
		f.drop()
		if !errors.As(err, new(rule.Obstacle)) { // cannotSetAside has logged an Obstacle already.
			r.logFailure(err)
			s.log.Info().Msg(oldDataStays)
		}
		return err
	}
	if err := r.consent.overwrite(&f); err != nil {
		// Matched by Valkey's tests: the text up to the file's name.
		s.log.Warn().Msgf("Failed trying to rename the temp DB into %s after a full sync: %s", filepath.Base(f.name),
			configs.Strerror(err))
		return err
	}
	err = r.run()
	if !persistent {
		s.log.Info().Msg("Deleting the snapshot received from the primary, as rdb-del-sync-files asks")
		_ = datafile.Remove(s.fs, f.name, datafile.Ordered) // A leftover file does no harm.
	}
	return err
}

// admit checks the received file, saves the old data separately if it must be kept, and asks mayDiscard for permission
// to drop it. The server counts as loading from here on, so that it is not promoted with its old data while it has
// newer data on disk.
func (r *replacement) admit(f vfs.File) (err error) {
	s := r.s
	r.Loading() // This keeps the replication link alive while the file is vetted.
	needsEvidence := false
	r.ifWanted(func() {
		needsEvidence = !s.hasNothingToLose()
		r.beginLoading()
	})
	if needsEvidence {
		if err := s.loader.vet(&r.next, f, load{locked: s.Hold, quit: r.Quit}); err != nil {
			return err
		}
	}
	if err := r.setAside(); err != nil {
		return err
	}
	s.Appender.Locked(func() {
		r.saves = s.Saver.saves
		if !r.Wanted() {
			err = ErrUnwanted
			return
		}
		if r.consent, err = s.mayDiscard(r.next); err == nil {
			s.Scheduler.Jobs.Abort(ErrUnwanted) // A running save would overwrite the received file with older data.
		}
	})
	return err
}

// beginLoading enters or updates the loading state. Clients may read the old data until the snapshot's header is
// accepted. They may go on reading it if the snapshot loads into separate databases and Copy.SameData is set.
func (r *replacement) beginLoading() {
	s := r.s
	r.endLoading()
	r.loads = true
	s.engine.GraceLoad()
	s.loader.beginLoading(r.Size, !r.begun || r.route == core.Beside && r.SameData)
	s.loader.vetting = !r.begun
	s.loader.fromFile = r.route == core.ByFile
}

func (r *replacement) endLoading() {
	if r.loads {
		r.loads = false
		r.s.loader.endLoading()
	}
}

func (r *replacement) logFailure(err error) {
	from := "socket"
	if r.route == core.ByFile {
		from = "disk"
	}
	// Matched by Valkey's tests: the whole text.
	r.s.log.Warn().Err(err).Msg("Failed trying to load the PRIMARY synchronization DB from " + from)
}

const oldDataStays = "PRIMARY <-> REPLICA sync: the copy cannot be read, the old data stays"

// replacement is the state of one call of Replace.
type replacement struct {
	*Copy
	route core.Route
	next  successor
	// logged is true if the AOF held all of the old data when the full sync began.
	logged  bool
	consent permit
	// loads is true while this replacement keeps the server in the loading state.
	loads bool
	// file is the path of the received snapshot. It is empty for a diskless load.
	file string
	// saves is the value of the counter saver.saves just before the received file was renamed into place. If the counter
	// has grown since, a save may have overwritten the file.
	saves int64
	s     *Storage
	// spare is the second set of databases, if the snapshot is loaded beside the old data.
	spare *store.SpareDBs
	// begun is true once the snapshot's header has been accepted.
	begun  bool
	loaded snapshot.Loaded

	// libraries holds the snapshot's compiled functions, until they are installed.
	libraries *scripting.Libraries
	// slotMap is the snapshot's slot map. It is nil unless the primary is a shard of a strict cluster.
	slotMap *slotmap.Map
}

func (r *replacement) run() error {
	s := r.s
	r.Loading()
	var o snapshot.LoadOptions
	s.Appender.Locked(func() { o = r.prepare() })
	// Matched by Valkey's tests: "Loading DB in memory".
	s.log.Info().Msg("Full sync: Loading DB in memory")
	loaded, err := s.loader.loadStream(o)
	if err == nil && r.file == "" {
		err = r.Finish()
	}
	if err == nil {
		s.Hold(func() { r.libraries, err = s.loader.readFunctions(loaded.Functions) })
	}
	if err == nil {
		s.Hold(func() { r.slotMap, err = s.readSlotMap(loaded) })
	}
	if err != nil {
		r.logFailure(err)
	}
	r.loaded = loaded
	if err == nil && r.route == core.Beside {
		err = r.setAside()
	}
	withLog := false
	s.Hold(func() {
		withLog = err == nil && r.file != "" && r.saves == s.Saver.saves && s.adoptsCopy(loaded.Version) &&
			s.config.Appendonly && !s.Scheduler.schedule.Log.On
	})
	if withLog {
		return s.Appender.adoptWithLog(r.file, r.Quit, func() error { return r.end(nil) })
	}
	s.Appender.Locked(func() {
		// Restart the AOF only if the server has a complete data set, new or old.
		if err = r.end(err); err == nil || r.spare != nil || !r.begun {
			s.Appender.RestartLog()
		}
	})
	return err
}

// prepare stops the AOF and all snapshots of the old data, and returns the options for the load.
func (r *replacement) prepare() snapshot.LoadOptions {
	s := r.s
	if r.Wanted() {
		s.Appender.stopLog()
		s.Scheduler.Jobs.Abort(ErrUnwanted)
	}
	var into snapshot.Databases = s.store
	if r.route == core.Beside {
		r.spare = s.store.NewSpareDBs()
		into = r.spare
	}
	return s.loader.loadOptions(r.From, r.Size, load{into: into, locked: r.ifWanted, quit: r.Quit, begin: r.begin})
}

// ifWanted runs f under the engine lock, unless the full sync has been cancelled.
func (r *replacement) ifWanted(f func()) {
	r.s.Hold(func() {
		if r.Wanted() {
			f()
		}
	})
}

// begin is called once the snapshot's header is accepted. It drops the old data, unless the snapshot loads beside it.
func (r *replacement) begin() {
	s := r.s
	r.begun = true
	if r.spare == nil {
		r.Clear()
		r.consent.flushForLoad()
	} else {
		s.announce(observe.SpareLoadBegins, nil)
	}
	r.beginLoading()
	s.announce(observe.CopyLoadBegins, nil)
}

// end makes the loaded snapshot the server's data. If err is not nil, or the full sync has been cancelled, it discards
// the snapshot instead and returns why.
func (r *replacement) end(err error) error {
	s := r.s
	if err == nil && !r.Wanted() {
		err = ErrUnwanted
	}
	if err == nil && r.route == core.Beside {
		r.next.evidence = loadedBeside
		r.consent, err = s.mayDiscard(r.next)
	}
	r.endLoading()
	if r.begun {
		defer s.announce(observe.LoadEnded, err)
	}
	if r.begun && r.spare != nil {
		s.engine.Keyspace.PreserveOpaque()
		s.announce(observe.SpareLoadEnded, err)
	}
	if err != nil {
		r.discard(err)
		return err
	}
	if r.spare != nil {
		r.Clear()
		s.log.Info().Msg("Full sync: the loaded data replaces the old")
		r.consent.exchange(r.spare)
		r.spare.Drop(true)
	}
	r.Adopt(s.streamDB(r.loaded.Aux))
	s.history.RestoreRecord(r.loaded.Aux[snapshot.SyncSet], r.loaded.Aux[snapshot.SyncAncestry])
	s.history.AddEarlier(earlierOf(r.loaded.Aux)...)
	if s.history.RecordText() != "" {
		// A full sync is no write: the last one is where the primary had it.
		source := s.history.Source()
		source.Idle = aof.ParseSource(r.loaded.Aux[auxSource]).Idle
		s.history.SetSource(source)
	}
	s.scripts.Replace(r.libraries)
	s.scripts.Adopt(r.loaded.Scripts)
	s.adoptSlotMap(r.slotMap)
	s.adoptSlots(r.loaded, true)
	s.loader.restoreIndexes(r.loaded, false)
	s.loader.noteWriter(r.loaded)
	s.loader.adviseOfSnapshot()
	s.Scheduler.Jobs.bornEmpty, s.Scheduler.Jobs.unplaced = false, 0
	s.engine.Keyspace.AddDirty(1) // The new data counts as an unsaved change, for the save points.
	// Matched by Valkey's tests: "Finished with success".
	s.log.Info().Msg("Full sync: Finished with success")
	return nil
}

// discard cleans up after a snapshot that could not be loaded.
func (r *replacement) discard(err error) {
	s := r.s
	switch {
	case r.spare != nil:
		s.crowded = errors.Is(err, store.ErrNoMemory)
		r.spare.Drop(true)
		s.log.Info().Msg("Full sync: dropping the incomplete copy; the old data stays")
	case !r.begun:
		s.log.Info().Msg(oldDataStays)
	default:
		s.log.Info().Msg("Full sync: dropping the incomplete data")
		r.consent.flush(s.config.ReplicaLazyFlush)
		s.adoptSlotMap(nil)
		s.history.Renew() // With its old replication id, the empty server would seem to still have the old data.
		s.history.Void()
	}
}

// ErrUnwanted is the error of a save, rewrite or load that was cancelled on purpose. It does not count as a disk
// failure.
var ErrUnwanted = errors.New("the copy is no longer wanted")
