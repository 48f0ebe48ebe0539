package persist

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"valkey/configs"
	"valkey/frontend/session"
	"valkey/internal/vfs"
	"valkey/server/aof"
	"valkey/server/engine"
	"valkey/server/engine/observe"
	"valkey/server/engine/state"
	"valkey/server/repl"
	"valkey/store/rdb"
)

// replayer is what every load of an AOF needs.
type replayer struct {
	*server
	loader *loader
	// aof is the server's own AOF, and batch is appender.Locked. A recovery, which reads other files, has neither.
	aof   *aof.Log
	batch func(func())
}

// replay is the state of one load of the AOF. A base in RDB format is loaded like any snapshot, and everything else is
// executed as commands.
type replay struct {
	replayer
	// locked runs a function under the engine lock.
	locked func(func())
	// quit aborts the load when it is closed.
	quit <-chan struct{}
	// before is the total size in bytes of the AOF parts already replayed, for progress reports.
	before     int64
	client     *session.Client
	window     []engine.Prepared
	authorship *authorship
	// sieve is nil unless only some keys are replayed.
	sieve *sieve
	// isFrugal gives up reading ahead of large commands, to save memory.
	isFrugal bool
	// skipper is nil unless what a replay does not know is left out.
	skipper *skipper

	// notes are the replication positions recorded in the current batch of the AOF that the replay has not reached yet.
	notes []aof.Note
	// checkpoint is the last replication position recorded in the AOF file that was read last.
	checkpoint checkpoint

	// damaged is true if a file of the AOF has failed its checksums or lost whole writes, or if the base file's size
	// differs from the size that the AOF records for it.
	damaged bool
	// torn is true if an incomplete end has been cut off the last part.
	torn bool
	// isSetAside is true once a copy of the whole AOF has been set aside on disk, which precedes any truncation.
	isSetAside bool
	// earlier lists the former replication histories that the base includes.
	earlier []repl.Span
	// passed lists the histories that the notes have named, each with its last offset.
	passed []repl.Span
	// notedBase is the size that the base file should have according to the first AOF file that says so, or 0. After an
	// [aof.Join], later files name other bases.
	notedBase int64
}

// checkpoint ties a byte offset in one file of the AOF to a replication ID and offset, as recorded by an annotation in
// that file ([aof.Note]).
type checkpoint struct {
	// Position is the replication position that the AOF file records. Its ID is empty if the file has no valid one.
	aof.Position
	part aof.Part
	// at and end are byte offsets in the AOF file: at is just after the annotation with the position, and end is after the
	// last whole command or such annotation.
	at, end int64
	// db is the database that the AOF has selected at the byte offset at.
	db int
}

// Limits of a replay.
const (
	// replayCommands is how many commands run in one hold of the engine lock.
	replayCommands = 512
	// replayBatches is how many batches are read ahead of their execution.
	replayBatches = 2
	// frugalBatchBytes is the size of a batch beyond which a frugal replay does not read ahead.
	frugalBatchBytes = 8 << 20
	// tailMax is how many bytes may follow the AOF's last recorded replication position if replication is still to resume
	// without a full sync.
	tailMax = 1 << 20
)

var errTruncated = errors.New("the append-only file is truncated")

// all loads every part of the AOF in order, and reports whether there are any.
func (r *replay) all() (found bool, err error) {
	parts, err := r.aof.Parts()
	if err != nil {
		name := ""
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			name = filepath.Base(e.Path)
		}
		// Matched by Valkey's tests: the file's name, then the system's error.
		r.log.Warn().Msgf("Cannot find the size of %s in the AOF: %s", name, configs.Strerror(err))
		return true, err
	}
	r.authorship = newAuthorship(r.config, func(summing bool) aof.Authors { return r.findAuthors(parts, summing) })
	total := int64(0)
	for _, p := range parts {
		total += p.Size
	}
	if total == 0 {
		return len(parts) > 0, nil
	}
	wasLoading := false
	r.locked(func() {
		wasLoading = r.engine.States.Any(state.Loading)
		r.loader.beginLoading(total, false)
		r.announce(observe.LogLoadBegins, nil)
	})
	defer r.locked(func() {
		if !wasLoading {
			r.loader.endLoading()
		}
		r.announce(observe.LoadEnded, err)
	})
	return true, r.unambiguously((*replay).parts)
}

// parts replays the files of the AOF once.
func (r *replay) parts() error {
	parts, err := r.aof.Parts() // An earlier replay may have cut off a torn end.
	if err != nil {
		return err
	}
	baseBytes := int64(0)
	for i, p := range parts {
		start := time.Now()
		r.authorship.part = i
		if err := r.part(p, i == len(parts)-1); err != nil {
			return err
		}
		kind := "incr"
		if p.Kind == aof.Base {
			kind, baseBytes = "base", p.Size
		} else if r.notedBase != 0 && r.notedBase != baseBytes {
			r.damaged = true
			r.log.Warn().Int64("bytes", baseBytes).Int64("expected_bytes", r.notedBase).Msg("The AOF's base has changed " +
				"its size, so it is damaged or was edited. It is loaded as it is; BGREWRITEAOF accepts that")
		}
		r.log.Info().Str("file", p.Name).Int64("took_ms", time.Since(start).Milliseconds()).
			Msg("DB loaded from " + kind + " file")
		r.before += p.Size
	}
	return nil
}

// part loads one file of the AOF. Only the last file may end in an incomplete write.
func (r *replay) part(p aof.Sized, last bool) error {
	f, err := r.fs.Open(r.aof.Path(p.Part))
	if err != nil {
		r.log.Warn().Err(err).Msg("Cannot open an AOF file")
		return err
	}
	defer func() { _ = f.Close() }() // The file was only read.
	return r.content(f, p, last)
}

// content loads the AOF file p, which is open as f. Only the last file may end in an incomplete write.
func (r *replay) content(f vfs.File, p aof.Sized, last bool) error {
	before := r.checkpoint
	r.checkpoint = checkpoint{part: p.Part}
	offset, err := r.preamble(f, p)
	if err != nil {
		return err
	}
	in, err := aof.NewPartReader(f, offset, p.Size)
	if err != nil {
		r.log.Warn().Err(err).Msg("Cannot read an AOF file")
		return err
	}
	valid, err := r.commands(p.Name, in.Next, offset)
	r.checkpoint.end = valid
	r.notedBase = cmp.Or(r.notedBase, in.BaseBytes())
	if m := in.Mismatch(); m != nil {
		r.damaged = true
		r.log.Warn().Str("file", p.Name).Int64("from", m.From).Int64("to", m.To).
			Msg("The AOF fails its checksum, so it is damaged or was edited. It is loaded as it is; BGREWRITEAOF accepts that")
	}
	if valid == 0 && before.Set != "" && before.at == before.end {
		// A rewrite had just created this file, so the position recorded at the end of the previous file still holds.
		r.checkpoint = before
	}
	bad, isBad := errors.AsType[*aof.FormatError](err)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, aof.ErrTruncated):
		if zeros := in.Zeros(); zeros > 0 {
			r.log.Warn().Str("file", p.Name).Int64("bytes", zeros).
				Msg("The AOF ends in zeros, which a power cut can leave in place of the last write")
		}
		losesWrites := !in.Holed() && r.losesWrites(p.Part, valid)
		if err := r.truncated(p, valid, last); err != nil || !losesWrites {
			return err
		}
		return r.cutShort(p.Part)
	case isBad:
		// Matched by Valkey's tests: "Bad file format reading the append only file".
		r.log.Warn().Str("file", p.Name).Int64("offset", bad.Offset).Str("reason", bad.Reason).
			Msg("Bad file format reading the append only file. Copy the folder, then run valkey-check-aof --fix on its manifest")
	case errors.Is(err, context.Canceled):
	default:
		r.log.Warn().Err(err).Str("file", p.Name).Msg("Cannot read a file of the AOF")
	}
	return err
}

// preamble loads the RDB snapshot at the start of a part, and returns the offset at which it ends, or 0 if there is
// none.
func (r *replay) preamble(f vfs.File, p aof.Sized) (offset int64, err error) {
	head := make([]byte, len("VALKEY"))
	n, err := f.ReadAt(head, 0)
	if n < len(head) || !rdb.IsSnapshot(head) {
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		return 0, nil
	}
	old := p.Name == r.config.Appendfilename
	if old {
		r.log.Info().Msg("Loading the snapshot at the start of the AOF")
	} else {
		r.log.Info().Msg("Loading the AOF's base snapshot")
	}
	if offset, err = r.base(io.NewSectionReader(f, 0, p.Size), p.Size); err != nil {
		r.log.Warn().Str("file", p.Name).Msg("Cannot load the AOF: its base snapshot is unreadable")
	} else if old {
		r.log.Info().Msg("Replaying the commands after the snapshot")
	}
	return offset, err
}

// base loads the snapshot at the start of from, and returns its length.
func (r *replay) base(from io.Reader, size int64) (int64, error) {
	how := load{into: r.store, locked: r.locked, quit: r.quit, before: r.before, keepExpired: true, runs: true}
	o := r.loader.loadOptions(from, size, how)
	if r.sieve != nil {
		o.Only, o.Run = r.sieve.keys.has, nil // A command between the keys may need any of them.
	}
	if r.skipper != nil {
		o.Read.AnyOpaque, o.DropOpaque = true, r.skipper.dropValue
	}
	loaded, err := r.loader.loadStream(o)
	if err != nil {
		return 0, err
	}
	r.locked(func() { err = r.loader.replaceRest(loaded) })
	if err != nil {
		return 0, err
	}
	r.authorship.base = writerOf(loaded.Aux)
	r.earlier = earlierOf(loaded.Aux)
	return loaded.Bytes, nil
}

// decoded is a batch of parsed commands, with the error (or io.EOF) that followed them, if any.
type decoded struct {
	batch *aof.Batch
	err   error
}

// commands executes the commands that next reads, starting at offset. valid is the end of the last whole command or
// transaction, to which the file can be cut back if its end is incomplete.
func (r *replay) commands(file string, next func(*aof.Batch) error, offset int64) (valid int64, err error) {
	full, free := make(chan decoded, replayBatches), make(chan *aof.Batch, replayBatches+2)
	quit := make(chan struct{})
	// The goroutine ends at the end of this AOF file or when quit is closed, and the deferred function waits for it.
	go decode(next, full, free, quit, r.isFrugal)
	defer func() {
		close(quit)
		for range full { // Wait until decode has closed the channel.
			continue
		}
	}()
	r.locked(func() {
		r.client = r.engine.NewReplayClient() // This reads the engine's clock, and so needs the lock.
		r.engine.Authorship = r.authorship
	})
	defer r.locked(func() { r.engine.Authorship = nil })
	valid = offset
	beforeMulti := offset
	for {
		var d decoded
		select {
		case d = <-full:
		case <-r.quit:
			return valid, context.Canceled
		}
		if r.skipper != nil {
			r.skipper.dropCommands(d.batch)
		}
		if r.sieve != nil {
			d.err = cmp.Or(r.sieve.sift(d.batch), d.err)
		}
		r.notes = d.batch.Notes
		for at := 0; at < len(d.batch.Commands); {
			cmds := d.batch.Commands[at:min(at+replayCommands, len(d.batch.Commands))]
			var n int
			r.locked(func() {
				// Announce the progress before running the commands, since the last of them may be a slow script that is still
				// running afterwards.
				r.announce(observe.CommandsProgress, nil)
				if n, err = r.run(cmds, at, &valid, &beforeMulti); err == nil {
					r.loader.bytes = r.before + valid
				}
			})
			if errors.Is(err, context.Canceled) {
				return valid, err
			}
			if err != nil {
				return valid, fmt.Errorf("command %q at offset %d: %w", cmds[n].Argv[0], cmds[n].Start, err)
			}
			at += n
		}
		// Take the lock anew: the last command may be a slow script that is still running, and locked waits for it.
		r.locked(func() { r.pass(len(d.batch.Commands), &valid) })
		if d.err == nil {
			free <- d.batch
			continue
		}
		ended := errors.Is(d.err, io.EOF)
		if r.client.Multi != nil && (ended || errors.Is(d.err, aof.ErrTruncated)) {
			r.log.Warn().Str("file", file).Msg("The AOF ends inside a transaction, which is left out")
			return beforeMulti, aof.ErrTruncated
		}
		if ended {
			return valid, nil
		}
		return valid, d.err
	}
}

// decode parses batches and sends them on full, until the part ends or quit is closed. It reuses the batches in free.
// If isFrugal is set, it waits for a large batch to come back, so that only one grows to that size.
func decode(
	next func(*aof.Batch) error, full chan<- decoded, free <-chan *aof.Batch, quit <-chan struct{}, isFrugal bool,
) {
	defer close(full)
	for last := new(aof.Batch); ; {
		d := decoded{}
		for isFrugal && last.Size() > frugalBatchBytes && d.batch != last {
			select {
			case d.batch = <-free:
			case <-quit:
				return
			}
		}
		if d.batch == nil {
			select {
			case d.batch = <-free:
			default:
				d.batch = new(aof.Batch)
			}
		}
		last = d.batch
		d.err = next(d.batch)
		select {
		case full <- d:
		case <-quit:
			return
		}
		if d.err != nil {
			return
		}
	}
}

// pass consumes the replication positions that the AOF records before command number index of the batch, and advances
// r.checkpoint and *valid to the last of them. It ignores those inside a transaction, since this server writes none
// there.
func (r *replay) pass(index int, valid *int64) {
	for len(r.notes) > 0 && r.notes[0].Before <= index {
		n := r.notes[0]
		if r.client.Multi == nil {
			r.noteHistory(n.Position)
			r.checkpoint.Position = n.Position
			r.checkpoint.at = n.At
			r.checkpoint.db = r.client.DB
			*valid = n.At
		}
		r.notes = r.notes[1:]
	}
}

// run executes cmds. It stops early after a slow script that is still running when Replay returns. first is the index
// of cmds[0] in its batch. n is how many commands have run, not counting one that failed. The engine lock is held.
func (r *replay) run(cmds []aof.Command, first int, valid, beforeMulti *int64) (n int, err error) {
	e := r.engine
	select {
	case <-r.quit: // A shutdown may have ended the wait for a slow script, so check before running more.
		return 0, context.Canceled
	default:
	}
	for at := 0; at < len(cmds); at += engine.PrepareWindow {
		some := cmds[at:min(at+engine.PrepareWindow, len(cmds))]
		r.window = r.window[:0]
		for _, c := range some {
			r.window = append(r.window, engine.Prepared{Client: r.client, Argv: c.Argv, Size: int(c.End - c.Start)})
		}
		e.Prepare(r.window)
		for i := range r.window {
			r.pass(first+at+i, valid)
			inMulti := r.client.Multi != nil
			r.authorship.start = some[i].Start
			if err := e.Replay(&r.window[i]); err != nil {
				return at + i, err
			}
			if !inMulti && r.client.Multi != nil {
				*beforeMulti = *valid
			}
			*valid = some[i].End
			if e.Busy() {
				return at + i + 1, nil
			}
		}
	}
	return len(cmds), nil
}

// truncated cuts an AOF file that ends in an incomplete write back to its first valid bytes. It fails unless
// aof-load-truncated is on and the file is the last one.
func (r *replay) truncated(p aof.Sized, valid int64, last bool) error {
	log := r.log.With().Str("file", p.Name).Int64("offset", valid).Logger()
	if !r.config.AofLoadTruncated {
		// Matched by Valkey's tests: "Unexpected end of file reading the append only file".
		log.Warn().Msg("Unexpected end of file reading the append only file, whose last whole command ends at this " +
			"offset. To start without the rest, set aof-load-truncated yes, or copy the folder and run valkey-check-aof " +
			"--fix on its manifest")
		return errTruncated
	}
	if !last {
		log.Warn().Msg("Cannot load the AOF: a file breaks off, and other files follow it")
		return errTruncated
	}
	log.Warn().Msg("The AOF has a torn end, as after a crash during a write")
	r.torn = true
	log.Warn().Msg("Cutting the AOF back to its last whole command")
	if err := r.aof.Truncate(p.Part, valid, r.cutWarrant(p.Part, valid)); err != nil {
		log.Warn().Err(err).Msg("Cannot cut off the torn end of the AOF")
		return err
	}
	log.Warn().Msg("Loaded the AOF without its torn end, as aof-load-truncated allows")
	return nil
}
