package persist

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"valkey/configs"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/repl"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
)

// This file judges the RDB file that a start has passed over for the AOF. The AOF usually continues it, but not if the
// AOF was off for a time, has lost its end, or if someone has put the RDB file there.

// auxLogged is the aux field by which an RDB file refers to its server's AOF. It is either notLogged, or the
// fingerprint of the AOF's base and the size that all parts had, separated by a space.
const (
	auxLogged = "aof-logged"
	notLogged = "no"
)

// loggedAux returns the field auxLogged for an RDB file that begins now, or nothing while the AOF lacks its base.
func (a *appender) loggedAux() []snapshot.Aux {
	switch {
	case !a.schedule.Log.On:
		return []snapshot.Aux{{Name: auxLogged, Value: notLogged}}
	case a.Durable() < 0 || a.base == "":
		return nil
	default:
		status := a.aof.Status()
		return []snapshot.Aux{{Name: auxLogged, Value: fmt.Sprint(a.base, " ", status.Size+int64(status.Buffered))}}
	}
}

// noteBase records the fingerprint of the AOF's present base. It takes the engine lock itself.
func (a *appender) noteBase() {
	var base fingerprint
	if files, err := a.aof.Files(); err == nil {
		base = fingerprintOf(a.fs, files.First)
	}
	a.Hold(func() { a.base = base })
}

// snapshotFile is what the file system and the aux fields say about a file.
type snapshotFile struct {
	content  fingerprint
	bytes    int64
	modified time.Time
	aux      map[string]string
}

func examine(fsys vfs.FS, name string) (found snapshotFile) {
	f, err := fsys.Open(name)
	if err != nil {
		return found
	}
	defer func() { _ = f.Close() }() // The file is only read.
	if info, err := f.Stat(); err == nil {
		whole := aof.Extent{Sized: aof.Sized{Size: info.Size()}, File: f}
		found = snapshotFile{fingerprintOf(fsys, name), info.Size(), info.ModTime(), whole.Aux()}
	}
	return found
}

// made returns the Unix time of the file's snapshot. Unlike modified, it survives a copy of the file.
func (f snapshotFile) made() int64 {
	if unix, err := strconv.ParseInt(f.aux["ctime"], 10, 64); err == nil {
		return unix
	}
	return f.modified.Unix()
}

// copied reports whether the file was modified too long after its snapshot for that to be the end of the save. Its time
// of modification then says nothing about its data.
func (f snapshotFile) copied() bool {
	const slackSeconds, slowestBytesPerSecond = 2, 1 << 20
	return f.modified.Unix()-f.made() > slackSeconds+f.bytes/slowestBytesPerSecond
}

// lastWrite returns the replication position of the file's last write. Its ID is empty if the file has no position.
func (f snapshotFile) lastWrite() repl.Span {
	offset, _ := strconv.ParseInt(f.aux[auxOffset], 10, 64) // A file with an id has an offset too.
	return repl.Span{ID: f.aux[auxID], End: offset - aof.ParseSource(f.aux[auxSource]).Idle}
}

// continues reports whether the file's data descends from the replication history id.
func (f snapshotFile) continues(id string) bool {
	isIt := func(s repl.Span) bool { return s.ID == id }
	return id != "" && slices.ContainsFunc(append(earlierOf(f.aux), f.lastWrite()), isIt)
}

// dumpAge is how an RDB file relates to the AOF beside it.
type dumpAge int

const (
	continued  dumpAge = iota // The AOF has every write of the RDB file.
	placed                    // The RDB file has older data, but has come into the folder later.
	maybeNewer                // Only the content can tell.
)

// ageOf relates dump to the AOF that r has loaded, whose files were log before the load. Positions count before times.
func (p *preserver) ageOf(dump snapshotFile, log *aof.Files, noted aof.Position) dumpAge {
	last, included := dump.lastWrite(), false
	p.Hold(func() { included = p.history.Includes(last.ID, last.End) })
	base := examine(p.fs, log.First)
	var loggedBase fingerprint
	var loggedBytes int64
	fields, _ := fmt.Sscan(dump.aux[auxLogged], &loggedBase, &loggedBytes) // The count shows an error.
	sameLog := fields == 2 && loggedBase == base.content
	later := log.Modified
	if dump.aux[auxLogged] == notLogged { // Only a later base can continue such a file.
		later = base.modified
	}
	// The times of files are coarse. A tie is safe only if the AOF was on during the save.
	earlier := dump.modified.Before(later) || fields == 2 && dump.modified.Equal(later)
	predates := earlier && !dump.copied() && !base.copied()
	switch {
	case included, dump.content == base.content:
		return continued
	case dump.continues(noted.ID) && (last.ID != noted.ID || last.End > noted.Offset),
		sameLog && loggedBytes > log.Bytes:
		return maybeNewer
	case sameLog, predates:
		return continued
	case dump.made() >= base.made():
		return maybeNewer
	case dump.modified.After(base.modified) && !base.copied():
		return placed
	}
	return continued
}

// keepNewerDump sets the RDB file aside if it may have writes that the AOF lacks, since the next save replaces it. The
// AOF's files were log before the load, and noted is the last position in them.
func (p *preserver) keepNewerDump(ctx context.Context, l *loader, log *aof.Files, noted aof.Position) error {
	name, waived := "", false
	p.Hold(func() { name, waived = p.DataFile(), p.config.SetAside == configs.SetAsideNo })
	if waived || p.dumpWithData(name) == 0 {
		return nil
	}
	dump := examine(p.fs, name)
	age := p.ageOf(dump, log, noted)
	if age == placed { // See dumpWarrant.
		p.log.Warn().Str("file", name).Msg("The RDB file that was put here is not loaded, because appendonly is yes")
		return nil
	}
	var difference error
	if age == maybeNewer {
		difference = l.compareData(ctx, name)
	}
	if difference == nil {
		p.claimDump(name)
		return nil
	}
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if errors.Is(difference, snapshot.ErrDiffers) {
		p.log.Warn().Str("file", name).Msg("The RDB file has other data than the AOF, and may be newer. Only the AOF is " +
			"loaded, because appendonly is yes")
	} else {
		p.log.Warn().Err(difference).Str("file", name).Msg("The RDB file cannot be compared with the AOF, and may be " +
			"newer. Only the AOF is loaded, because appendonly is yes")
	}
	item, err := p.keepDump(name, rule.Newer)
	p.Hold(func() { p.newer = setAsideCopy{at: dump.lastWrite(), name: item} })
	return p.cannotSetAside(err)
}

// dropOvertakenDump deletes the item that keepNewerDump has made, once replication has brought all of its writes. That
// is the rule after a crash during a full sync. It takes the engine lock itself.
func (p *preserver) dropOvertakenDump(durable func() int64) {
	item := ""
	p.Hold(func() {
		newer := p.newer
		covers := func(h repl.Span) bool { return h.ID == newer.at.ID && h.End >= newer.at.End }
		if slices.ContainsFunc(p.history.Current(), covers) && durable() >= newer.at.End {
			item, p.newer = newer.name, setAsideCopy{}
		}
	})
	if item != "" && p.keeper.Folder().Delete(item) == nil {
		p.log.Info().Str("item", item).Msg("The data has caught up with the RDB file that was set aside, so that is deleted")
	}
}

// compareData returns nil if the named RDB file has the data that is in memory. That decides the case of a file that
// was saved at a shutdown by a server that notes no positions.
func (l *loader) compareData(ctx context.Context, name string) error {
	f, err := l.fs.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // The file is only read.
	var o snapshot.LoadOptions
	var functions [][]byte
	l.Hold(func() {
		o = l.loadOptions(f, 0, load{locked: l.Hold, quit: ctx.Done()})
		o.Memory = loadMemory{l.engine.Memory} // Unlike the load, a start can do without the comparison.
		functions = l.scripts.Codes()
	})
	l.log.Info().Str("file", name).Msg("Comparing the data with the RDB file, which may be newer than the AOF")
	return snapshot.Compare(o, functions)
}
