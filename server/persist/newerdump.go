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
	"valkey/server/persist/core"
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
func (a *Appender) loggedAux() []snapshot.Aux {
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
func (a *Appender) noteBase() {
	var base aof.Fingerprint
	if files, err := a.aof.Files(); err == nil {
		base = aof.FingerprintOf(a.fs, files.First)
	}
	a.Hold(func() { a.base = base })
}

// snapshotFile is what the file system and the aux fields say about a file.
type snapshotFile struct {
	content  aof.Fingerprint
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
		found = snapshotFile{aof.FingerprintOf(fsys, name), info.Size(), info.ModTime(), whole.Aux()}
	}
	return found
}

func (f snapshotFile) stamp() core.FileAge {
	made := f.modified.Truncate(time.Second)
	if unix, err := strconv.ParseInt(f.aux["ctime"], 10, 64); err == nil {
		made = time.Unix(unix, 0)
	}
	return core.FileAge{Made: made, Modified: f.modified, Bytes: f.bytes}
}

// logged compares the field auxLogged with an AOF of the given base and size.
func (f snapshotFile) logged(base aof.Fingerprint, bytes int64) core.Logged {
	var loggedBase aof.Fingerprint
	var loggedBytes int64
	switch _, err := fmt.Sscan(f.aux[auxLogged], &loggedBase, &loggedBytes); {
	case f.aux[auxLogged] == notLogged:
		return core.LogWasOff
	case err != nil:
		return core.LogUnknown
	case loggedBase != base:
		return core.LogHadOtherBase
	case loggedBytes > bytes:
		return core.LogWasLonger
	}
	return core.LogWasPrefix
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

// factsOf describes dump and the AOF; see keepNewerDump. It takes the engine lock itself.
func (p *preserver) factsOf(dump snapshotFile, log *aof.Files, noted aof.Position) core.DumpFacts {
	last, included := dump.lastWrite(), false
	p.Hold(func() { included = p.history.Includes(last.ID, last.End) })
	base := examine(p.fs, log.First)
	return core.DumpFacts{
		Dump: dump.stamp(), Base: base.stamp(), LogModified: log.Modified, Logged: dump.logged(base.content, log.Bytes),
		Included: included || dump.content == base.content,
		Ahead:    dump.continues(noted.ID) && (last.ID != noted.ID || last.End > noted.Offset),
	}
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
	age := p.factsOf(dump, log, noted).Age()
	if age == core.Placed { // See dumpWarrant.
		p.log.Warn().Str("file", name).Msg("The RDB file that was put here is not loaded, because appendonly is yes")
		return nil
	}
	var difference error
	if age == core.MaybeNewer {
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
