package persist

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/cluster/slotmap"
	"valkey/server/commands/scripting"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
	"valkey/store"
)

// Copy is a snapshot of another server's data that is to take the place of this server's.
type Copy struct {
	From     io.Reader
	Size     int64 // 0 if nobody knows
	Head     snapshot.Head
	Place    repl.Span // in the primary's history; the id is empty if the primary names none
	Discards int64     // The copy is known to lack this many bytes at the end of the history.
	SameData bool      // the old data is an earlier state of the same: clients may read it during a load beside it

	Quit    <-chan struct{} // when closed, the copy is not wanted any more
	Loading func()          // it is being loaded from now on: From may have to wait
	Finish  func() error    // has the last word before a copy counts that is loaded as it comes

	// Under the engine lock:
	Wanted  func() bool        // whether anything may change for the copy
	Lineage func() error       // says why the copy may lack a write that strict mode has acknowledged
	Clear   func()             // the old data is about to go
	Adopt   func(streamDB int) // the copy is the data now; its head names the database that the stream has selected
}

// Libraries is the host of shared libraries, as far as loads depend on it.
type Libraries interface {
	// LoadsBeside reports whether every library copes with a copy that is loaded beside the old data.
	LoadsBeside() bool
	// MisledByUpload names a library that an upload would leave with a wrong picture of its values, or is empty.
	MisledByUpload() string
}

func (s *Storage) loadsBeside() bool {
	libraries := engine.Feature[Libraries](&s.engine.Parts)
	return libraries == nil || libraries.LoadsBeside()
}

// Replace puts a copy in the place of the data. One that fails leaves the data as it was or, where that had to go
// before, empty. It takes the engine lock itself, for short holds.
func (s *Storage) Replace(c *Copy) error {
	r := &replacement{Copy: c, s: s, next: successor{lineage: c.Lineage, origin: c.origin()}}
	s.Hold(func() {
		r.route = s.routeOf(c)
		s.crowded = false
	})
	err := r.foresee()
	if err == nil && r.route == inPlace {
		r.Loading() // That keeps the link alive while the data is set aside.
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
	if r.route == byFile {
		s.log.Info().Str("size", size).Msg("Full sync: the snapshot goes to disk")
		return r.runByFile()
	}
	s.log.Info().Str("size", size).Msg("Full sync: the snapshot goes to parser")
	return r.run()
}

// runByFile is run by way of a file, which becomes the data file and the base of the append-only file.
func (r *replacement) runByFile() error {
	s := r.s
	var f copyFile
	persistent := false
	s.Hold(func() {
		f = copyFile{fs: s.fs, temp: s.Jobs.tempFile("rdb"), name: s.DataFile(), syncBytes: receivedSync}
		persistent = len(s.config.Save) > 0 || s.config.Appendonly || !s.config.RdbDelSyncFiles
	})
	in, err := f.receive(r.From)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // nothing is written to it
	r.From, r.file = in, f.name
	if info, err := in.Stat(); err == nil {
		r.Size = info.Size()
	}
	defer s.Locked(r.endLoading)
	if err := r.admit(in); err != nil {
		f.drop()
		if !errors.As(err, new(rule.Obstacle)) { // An obstacle has been logged already.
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
		_ = s.fs.Remove(f.name) // it is of no further use, and no harm
	}
	return err
}

// admit takes a received copy through the gate. The server counts as loading from now on, so that it is not promoted
// with its old data while it has newer.
func (r *replacement) admit(f vfs.File) (err error) {
	s := r.s
	r.Loading() // which keeps the link alive meanwhile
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
	s.Locked(func() {
		r.saves = s.saving.saves
		if !r.Wanted() {
			err = ErrUnwanted
			return
		}
		if r.consent, err = s.mayDiscard(r.next); err == nil {
			s.Jobs.Abort(ErrUnwanted) // a save that is under way would put older data in place of the copy
		}
	})
	return err
}

// beginLoading lets clients read the old data until the load proper has begun.
func (r *replacement) beginLoading() {
	s := r.s
	r.endLoading()
	r.loads = true
	s.engine.GraceLoad()
	s.loader.beginLoading(r.Size, !r.begun || r.route == beside && r.SameData)
	s.loader.vetting = !r.begun
	s.loader.fromFile = r.route == byFile
}

func (r *replacement) endLoading() {
	if r.loads {
		r.loads = false
		r.s.loader.endLoading()
	}
}

func (r *replacement) logFailure(err error) {
	from := "socket"
	if r.route == byFile {
		from = "disk"
	}
	// Matched by Valkey's tests: the whole text.
	r.s.log.Warn().Err(err).Msg("Failed trying to load the PRIMARY synchronization DB from " + from)
}

const oldDataStays = "PRIMARY <-> REPLICA sync: the copy cannot be read, the old data stays"

// replacement is a copy on its way.
type replacement struct {
	*Copy
	route   route
	next    successor
	logged  bool // The append-only file had all of the old data when the copy began.
	consent permit
	loads   bool   // the server counts as loading for it
	file    string // that holds it; empty if it is loaded as it comes
	saves   int64  // begun before the file took its name; a later one may have replaced it
	s       *Storage
	aside   *store.Aside // of a copy that is loaded beside the old data
	begun   bool         // its head was accepted
	loaded  snapshot.Loaded

	libraries *scripting.Libraries // of functions, made of those that were loaded
	slotMap   *slotmap.Map         // It is nil unless the copy is a shard's.
}

func (r *replacement) run() error {
	s := r.s
	r.Loading()
	var o snapshot.LoadOptions
	s.Locked(func() { o = r.prepare() })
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
	if err == nil && r.route == beside {
		err = r.setAside()
	}
	withLog := false
	s.Hold(func() {
		withLog = err == nil && r.file != "" && r.saves == s.saving.saves && loaded.Version.Native() &&
			s.config.Appendonly && s.config.AofUseRdbPreamble && !s.schedule.Log.On
	})
	if withLog {
		return s.adoptWithLog(r.file, r.Quit, func() error { return r.end(nil) })
	}
	s.Locked(func() {
		if err = r.end(err); err == nil || r.aside != nil || !r.begun { // the data is whole, be it the old one
			s.RestartLog()
		}
	})
	return err
}

// prepare stops what writes the old data to the disk, and says how the copy is loaded.
func (r *replacement) prepare() snapshot.LoadOptions {
	s := r.s
	if r.Wanted() {
		s.stopLog()
		s.Jobs.Abort(ErrUnwanted)
	}
	var into snapshot.Databases = s.store
	if r.route == beside {
		r.aside = s.store.Aside()
		into = r.aside
	}
	return s.loader.loadOptions(r.From, r.Size, load{into: into, locked: r.ifWanted, quit: r.Quit, begin: r.begin})
}

// ifWanted runs f under the engine lock, unless the copy is not wanted any more.
func (r *replacement) ifWanted(f func()) {
	r.s.Hold(func() {
		if r.Wanted() {
			f()
		}
	})
}

// begin makes room for a copy whose head is accepted.
func (r *replacement) begin() {
	s := r.s
	r.begun = true
	if r.aside == nil {
		r.Clear()
		r.consent.flushForLoad()
	} else {
		s.announce(observe.AsideBegins, nil)
	}
	r.beginLoading()
	s.announce(observe.CopyLoadBegins, nil)
}

// end makes the copy the data, unless the load has failed with an error or the copy is not wanted any more.
func (r *replacement) end(err error) error {
	s := r.s
	if err == nil && !r.Wanted() {
		err = ErrUnwanted
	}
	if err == nil && r.route == beside {
		r.next.evidence = loadedBeside
		r.consent, err = s.mayDiscard(r.next)
	}
	r.endLoading()
	if r.begun {
		defer s.announce(observe.LoadEnded, err)
	}
	if r.begun && r.aside != nil {
		s.engine.Keyspace.PreserveOpaque()
		s.announce(observe.AsideEnded, err)
	}
	if err != nil {
		r.discard(err)
		return err
	}
	if r.aside != nil {
		r.Clear()
		s.log.Info().Msg("Full sync: the loaded data replaces the old")
		r.consent.exchange(r.aside)
		r.aside.Drop(true)
	}
	r.Adopt(s.streamDB(r.loaded.Aux))
	s.history.RestoreRecord(r.loaded.Aux[snapshot.SyncSet], r.loaded.Aux[snapshot.SyncAncestry])
	s.history.AddEarlier(earlierOf(r.loaded.Aux)...)
	s.scripts.Replace(r.libraries)
	s.adoptSlotMap(r.slotMap)
	s.adoptSlots(r.loaded, true)
	s.loader.restoreIndexes(r.loaded, false)
	s.loader.noteWriter(r.loaded)
	s.loader.adviseOfSnapshot()
	s.Jobs.bornEmpty, s.Jobs.unplaced = false, 0
	s.engine.Keyspace.AddDirty(1) // a change that no save has seen
	// Matched by Valkey's tests: "Finished with success".
	s.log.Info().Msg("Full sync: Finished with success")
	return nil
}

// discard clears up behind a copy that could not be loaded.
func (r *replacement) discard(err error) {
	s := r.s
	switch {
	case r.aside != nil:
		s.crowded = errors.Is(err, store.ErrNoMemory)
		r.aside.Drop(true)
		s.log.Info().Msg("Full sync: dropping the incomplete copy; the old data stays")
	case !r.begun:
		s.log.Info().Msg(oldDataStays)
	default:
		s.log.Info().Msg("Full sync: dropping the incomplete data")
		r.consent.flush(s.config.ReplicaLazyFlush)
		s.adoptSlotMap(nil)
		s.history.Renew() // or the empty server would pass for a holder of the old history
		s.history.Void()
	}
}

// ErrUnwanted ends what is in the way or not wanted any more: not an error of the disk.
var ErrUnwanted = errors.New("the copy is no longer wanted")
