package persist

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"time"

	"valkey/internal/datafile"
	"valkey/server/persist/core"
	"valkey/server/repl"
	"valkey/server/setaside"
	rule "valkey/server/setaside/core"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// loss describes the writes that a full sync is about to destroy.
type loss struct {
	rule.Verdict
	at repl.Span
	// tail holds the last commands, if they are known to be all that the incoming snapshot lacks.
	tail []byte
	// values is the result of valuesOf for tail. It is nil if the whole data set has to be saved.
	values []byte
	note   setaside.Note
	// saved is the item that an earlier try of a full sync has made of the same data, or zero.
	saved setAsideCopy
}

// assess works out what the full sync would destroy, as far as memory tells. The engine lock is held.
func (r *replacement) assess() loss {
	s, h := r.s, r.s.history
	l := loss{Verdict: s.judge(r.next), at: s.standing()}
	if n := l.TailBytes; n > 0 && n <= min(h.Len(), tailBytesMax) {
		switch tail, exact := h.Tail(n); {
		case !s.hasWrite(tail):
			l.Verdict = rule.Verdict{}
		case exact:
			l.tail = tail
		}
	}
	last := s.preserver.last
	listed := slices.ContainsFunc(s.keeper.Usage().Items, func(it setaside.Item) bool { return it.Name == last.name })
	if listed && last.at == l.at {
		l.saved = last
	}
	if l.Keep() {
		l.note = setaside.Note{
			Time: time.Now(), Reason: l.Reason, Keys: int64(s.Keys()), Position: describePosition(l.at, h.Record().Number),
			Successor: describePosition(r.Place, r.next.origin.Last.Number),
		}
	}
	return l
}

// isSaved reports whether l.saved has all that is lost.
func (l *loss) isSaved() bool {
	return l.saved.name != "" && (l.saved.tailBytes == 0 || l.tail != nil && l.saved.tailBytes >= len(l.tail))
}

// foresee runs before a full sync's snapshot is received. It refuses the sync if the old data must be saved first and
// certainly cannot be, which avoids a useless transfer. It also records in r.logged whether the AOF has all the data,
// before the load stops the AOF.
func (r *replacement) foresee() error {
	s := r.s
	keeps, insists := false, false
	s.Hold(func() {
		s.preserver.instructKeeper()
		l := r.assess()
		keeps, insists = l.Keep(), s.preserver.insists() && l.saved.name == ""
		r.logged = s.Appender.Durable() >= 0 && s.Appender.fed && s.Appender.seen.Err == nil
	})
	if !keeps {
		return nil
	}
	r.logged = r.logged && s.Appender.aof.Flush() == nil
	if err := fits(s.keeper.Room(), 0, true); err != nil && insists {
		return s.preserver.cannotSetAside(err)
	}
	return nil
}

// setAside is the last step before a full sync asks to destroy the old data (see mayDiscard). It durably saves any
// writes that the incoming snapshot may lack, or returns why the old data has to stay. It takes the engine lock itself.
func (r *replacement) setAside() error {
	s := r.s
	s.preserver.adding.Lock()
	defer s.preserver.adding.Unlock()
	var l loss
	wanted := false
	r.ifWanted(func() { l, wanted = r.assess(), true })
	if !wanted {
		return ErrUnwanted
	}
	if l.Keep() {
		err := r.keep(l)
		if err != nil && !errors.Is(err, ErrUnwanted) {
			err = s.preserver.cannotSetAside(err)
		}
		if err != nil {
			return err
		}
	}
	r.keepDiscarded()
	s.Hold(func() { s.preserver.obstacle = "" })
	r.next.assessed = l.at
	return nil
}

// keep saves the writes that the full sync would destroy, as a set-aside item.
func (r *replacement) keep(l loss) error {
	if l.tail == nil && r.logged && l.Reason != rule.Damaged {
		l.tail = r.loggedTail()
	}
	if l.isSaved() || l.tail != nil && !r.s.hasWrite(l.tail) {
		return nil
	}
	l.values = r.s.valuesOf(l.tail)
	room := r.s.keeper.Room()
	r.reserve(&room)
	err := r.keepWithin(room, l)
	if errors.Is(err, rule.DiskSpace) && room.Peak > 0 && !r.s.keeper.Policy().Insists {
		room.Peak = 0 // This server's items give way when it needs their room, so one can stay until then.
		err = r.keepWithin(room, l)
	}
	return err
}

// keepWithin uses the cheapest form that holds the writes and fits: the tail of the replication stream, hard links to
// the AOF, or a new dump.
func (r *replacement) keepWithin(room rule.Room, l loss) (err error) {
	s := r.s
	made := setAsideCopy{at: l.at}
	add := func(form setaside.Form, fill func(folder string) error) error {
		l.note.Form = form
		made.name, err = s.preserver.addSetAside(l.note, fill)
		return err
	}
	switch {
	case l.values != nil && fits(room, int64(len(l.tail)+len(l.values)), false) == nil:
		made.tailBytes = len(l.tail)
		err = add(setaside.Tail, func(folder string) error {
			disk := s.keeper.Folder().FS
			return errors.Join(setaside.WriteFile(disk, path.Join(folder, setaside.TailFile), l.tail),
				setaside.WriteFile(disk, path.Join(folder, setaside.ValuesFile), l.values))
		})
	case r.linksLog(room, func(fill func(string) error) error { return add(setaside.Log, fill) }):
	default:
		if err = fits(room, 0, false); err == nil {
			err = add(setaside.Dump, func(folder string) error { return r.dump(folder, room) })
		}
	}
	if err == nil {
		s.Hold(func() { s.preserver.last = made })
	}
	return err
}

// growthMax caps auto-aof-rewrite-percentage in a forecast, which must not overflow.
const growthMax = 100_000

// reserve records in room how much disk space the new data will need, and how much the old files take.
func (r *replacement) reserve(room *rule.Room) {
	s := r.s
	dataFile := ""
	s.Hold(func() {
		c := s.config
		if c.Appendonly || len(c.Save) > 0 {
			room.Successor = cmp.Or(r.loaded.Bytes, r.Size, int64(r.Head.UsedBytes))
		}
		room.Unwritten = r.route != core.ByFile || c.Appendonly && !s.adoptsCopy(r.Head.Version)
		if c.Appendonly {
			room.OldFiles = s.Appender.aof.Status().Size
			// The AOF grows until a rewrite is due, and stays until that has written a new base.
			grown := room.Successor + room.Successor/100*min(c.AutoAofRewritePercentage, growthMax)
			room.Peak = max(grown, c.AutoAofRewriteMinSize) + room.Successor
			if len(c.Save) > 0 && r.route != core.ByFile { // A received file is on the disk already.
				room.Peak += room.Successor
			}
		}
		dataFile = s.DataFile()
	})
	if info, err := s.fs.Stat(dataFile); err == nil {
		room.OldFiles += info.Size()
	}
}

// linksLog preserves the AOF by making hard links to its files, and reports whether it succeeded. If the full sync then
// fails, the last file may keep growing under both names. That is harmless, since the data was not destroyed.
func (r *replacement) linksLog(room rule.Room, add func(fill func(folder string) error) error) bool {
	s := r.s
	rewriting := false
	s.Hold(func() { rewriting = s.Scheduler.schedule.Log.Rewriting })
	if !r.logged || rewriting {
		return false
	}
	s.Appender.files.Lock()
	defer s.Appender.files.Unlock()
	files, err := s.Appender.aof.Files()
	if err == nil {
		err = fits(room, files.Bytes, true)
	}
	return err == nil && add(func(folder string) error {
		if err := files.Duplicate(s.keeper.Folder().FS, folder, false); err != nil {
			return err
		}
		// Measure again: on a file system without hard links, Duplicate has copied the files.
		room.Free, room.Peak = s.keeper.Room().Free, 0
		return fits(room, files.Bytes, true)
	}) == nil
}

// dump saves the data in memory as an RDB file in folder. Values are not compressed, so that an operator can search the
// file for them.
func (r *replacement) dump(folder string, room rule.Room) (err error) {
	s := r.s
	name := path.Join(folder, setaside.DumpFile)
	out := &limitedFile{File: &snapshot.File{
		FS: s.keeper.Folder().FS, Temp: name + ".tmp", Name: name, Warrant: datafile.Vacant(s.fs), Incremental: true,
	}}
	out.left, out.limit = room.Allowance(false)
	ended := make(chan error, 1)
	var job *snapshot.Job
	s.Appender.Locked(func() {
		o := s.Scheduler.Jobs.Options(out, rdb.V80, false)
		o.Compress, o.Checksum = false, true
		job, err = s.Scheduler.Jobs.Start(Save, o, func(result snapshot.Result) { ended <- result.Err })
	})
	if err != nil {
		return err
	}
	select {
	case err = <-ended:
		return err
	case <-r.Quit:
		s.Appender.Locked(func() { job.Abort(ErrUnwanted) })
		return ErrUnwanted
	}
}

// limitedFile is a snapshot file whose writes fail with limit once they exceed left bytes.
type limitedFile struct {
	*snapshot.File
	left  int64
	limit rule.Obstacle
}

func (f *limitedFile) Write(p []byte) (int, error) {
	f.left -= int64(len(p))
	if f.left < 0 {
		return 0, f.limit
	}
	return f.File.Write(p)
}

// keepDiscarded appends to discarded.aof the last commands of the replication stream, which the incoming snapshot is
// known to lack, if replica-keep-discarded-bytes asks for that. Writes that must not be lost have been saved already,
// so a failure here does not stop the full sync.
func (r *replacement) keepDiscarded() {
	s, n := r.s, r.Discards
	var folder setaside.Folder
	var commands []byte
	var limit int64
	r.ifWanted(func() {
		folder, limit = s.preserver.SetAsideFolder(), s.config.ReplicaKeepDiscardedBytes
		switch h := s.history; {
		case n == 0 || limit == 0:
		case n > min(limit, h.Len()):
			s.log.Warn().Int64("limit_bytes", limit).Int64("backlog_bytes", h.Len()).
				Msg("The discarded writes are not kept: they exceed replica-keep-discarded-bytes or the backlog")
		default:
			commands, _ = h.Tail(n) // The first SELECT may be a guess, which is acceptable because an operator reviews the file.
		}
	})
	if commands == nil {
		return
	}
	name := path.Join(folder.Dir, setaside.DiscardedFile)
	var err error = rule.OverBudget
	if n <= s.keeper.Room().Unspent() {
		err = folder.AppendDiscarded(commands, limit-n)
	}
	if err != nil {
		s.log.Warn().Err(err).Str("file", name).Msg("The discarded writes are not kept")
		return
	}
	s.log.Warn().Str("file", name).Int64("bytes", n).Msg("The discarded writes are kept")
}
