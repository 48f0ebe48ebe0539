package persist

import (
	"errors"
	"fmt"
	"io"
	"math"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/protocol/outlook"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

// This file is the discard gate, which decides whether the current data may be destroyed. Whatever replaces the data
// set gets a permit from mayDiscard, and only a permit can empty the databases, swap them, or overwrite the RDB file.
// tools/tidy enforces that.

// evidence is the reason to expect that a new data set will load successfully.
type evidence int

const (
	noEvidence   evidence = iota
	loadedBeside          // The new data is already in memory, beside the old.
	vetted                // A dry run has read the whole file, and it fits into memory once the old data is gone.
	ownFiles              // This process has just written the files.
)

// successor describes a data set that is to replace the current one.
type successor struct {
	evidence evidence
	// peakBytes estimates the memory that the load needs at its peak, or is 0 if unknown.
	peakBytes int
	// storedBytes estimates the memory that the keys take once they are loaded.
	storedBytes int
	// lineage returns an error if the new data set may lack a write that strict mode has acknowledged.
	lineage func() error
	// origin describes the replication history of the incoming data, if that is a snapshot from another server. It is nil
	// for a replacement that a client has ordered, such as a restore.
	origin *rule.Data
	// assessed is the replication position of the current data when setAside ran, to copy it to disk if needed. If the
	// data has changed since, that copy lacks the changes.
	assessed repl.Span
}

// descends is the successor.lineage that always passes. It is for a reload of the same data, and for a restore, which
// strict mode counts as a later write.
func descends() error { return nil }

// unrelated is the successor.lineage that always fails. It is for files that may hold anything.
func unrelated() error { return errUnrelated }

var (
	errUnrelated   = errors.New("strict mode keeps the data, as the files may lack acknowledged writes")
	errUnproven    = errors.New("the data is kept, as its replacement is not known to load")
	errNotSetAside = errors.New("the data is kept, as it may hold acknowledged writes and has not been set aside")
	errFunctions   = errors.New("functions")
)

// Lacking names what this server lacked for a load that failed with err, if loading the same data again would fail too:
// modules, databases, memory, version, or disk space to set its old data aside. For other errors it returns "".
func Lacking(err error) string {
	if errors.As(err, new(rule.Obstacle)) {
		return outlook.NeedsRoom
	}
	switch unsupported, ok := errors.AsType[*rdb.UnsupportedError](err); {
	case ok && (unsupported.Library || unsupported.Module != ""):
		return "modules"
	case errors.Is(err, snapshot.ErrDatabases):
		return "databases"
	case errors.Is(err, store.ErrNoMemory):
		return "memory"
	case ok, errors.Is(err, errFunctions):
		return "version"
	}
	return ""
}

// mayDiscard is the discard gate. It returns a permit to destroy the current data if next has every write that strict
// mode has acknowledged, is expected to load, and whatever must be set aside first has been. The engine lock is held.
func (s *server) mayDiscard(next successor) (permit, error) {
	if s.promised() {
		if err := next.lineage(); err != nil {
			return permit{}, err
		}
	}
	// This setting waives the evidence that the snapshot will load. routeOf still avoids the flush if it doubts the
	// snapshot.
	waived := s.isReplica() && s.disklessLoad() == configs.DisklessLoadFlush
	if next.evidence == noEvidence && !s.hasNothingToLose() && !waived {
		return permit{}, errUnproven
	}
	if s.judge(next).Keep() && next.assessed != s.standing() {
		return permit{}, errNotSetAside
	}
	return permit{s: s, peakBytes: next.peakBytes}, nil
}

// judge decides whether the current data must be set aside before next replaces it.
func (s *server) judge(next successor) rule.Verdict {
	if next.origin == nil || !s.preserver.setsAside() {
		return rule.Verdict{}
	}
	return rule.Judge(s.origin(*next.origin), *next.origin)
}

// promised reports whether the data may hold writes that strict mode has promised to keep: the mode is on, and the data
// has a record of an in-sync set.
func (s *server) promised() bool { return s.strict() && s.history.RecordText() != "" }

// hasNothingToLose reports whether a failed load could destroy nothing. Functions do not count, since they are replaced
// only after a load has succeeded.
func (s *server) hasNothingToLose() bool { return s.Keys() == 0 && !s.promised() }

// canGrow reports whether the system has the memory for n more bytes of data. n may be negative.
func (s *server) canGrow(n int) bool {
	return n <= 0 || s.engine.Memory.CanStore(n) && s.store.Ensure(n, store.SpareForChanges)
}

// vet reads f to its end without storing anything, to check that it would load and fit in place of the current data. On
// success it records that evidence, and the memory estimates, in next.
func (l *loader) vet(next *successor, f vfs.File, how load) error {
	var o snapshot.LoadOptions
	how.locked(func() { o = l.loadOptions(io.NewSectionReader(f, 0, math.MaxInt64), 0, how) })
	found, err := snapshot.Vet(o)
	if err == nil {
		how.locked(func() { err = l.accommodates(found) })
	}
	if err != nil {
		l.logLoadError(found.Version, err)
		return err
	}
	next.evidence, next.peakBytes = vetted, found.PeakBytes
	next.storedBytes = found.StoredBytes + found.OpaqueBytes
	return nil
}

// These are the safety margins on a load's estimated memory: up to loadBytes, plus 1/estimateParts of the estimate.
const (
	loadBytes     = 8 << 20
	estimateParts = 32
)

// accommodates returns an error if the snapshot that a dry run has read would not fit in memory even without the
// current data, or if its functions could not be created.
func (l *loader) accommodates(found snapshot.Vetted) error {
	needed := found.PeakBytes + found.PeakBytes/estimateParts + min(found.PeakBytes, loadBytes)
	forLibraries := max(found.OpaqueBytes-int(l.engine.Observers.Memory().Dataset), 0)
	freed := l.store.Used() - l.store.Garbage() // canGrow already counts garbage as available.
	if !l.canGrow(needed + forLibraries - freed) {
		return fmt.Errorf("the data needs about %d MiB: %w", (needed+found.OpaqueBytes)>>20, store.ErrNoMemory)
	}
	_, err := l.readFunctions(found.Functions)
	return err
}

// permit is the permission, from mayDiscard, to destroy the current data. The methods of a zero permit panic.
type permit struct {
	s         *server
	peakBytes int
}

// flush empties the databases. The engine lock is held.
func (p permit) flush(lazy bool) {
	p.s.preserver.damaged = false
	p.s.engine.Keyspace.FlushAll(lazy)
	// If memory is short, this frees the old data now, before the load needs the space.
	p.s.engine.Memory.CanStore(p.peakBytes)
}

// flushForLoad empties the databases once a snapshot's header has been accepted, and logs that.
func (p permit) flushForLoad() {
	// Matched by Valkey's tests: "RDB signature and version check passed".
	p.s.log.Info().Msg("RDB signature and version check passed; the snapshot replaces the current data")
	p.flush(p.s.config.ReplicaLazyFlush)
}

// exchange swaps the live databases with aside. The engine lock is held.
func (p permit) exchange(spare *store.SpareDBs) {
	p.s.preserver.damaged = false
	p.s.engine.Keyspace.Exchange(spare)
}

// overwrite replaces the RDB file by the snapshot received in f.
func (p permit) overwrite(f *copyFile) error {
	if p.s == nil {
		panic("BUG: the data file is replaced without a permit")
	}
	return f.install()
}
