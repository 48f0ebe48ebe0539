package persist

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/internal/integer"
	"valkey/server/aof"
	"valkey/server/engine/effects"
	"valkey/server/repl"
	"valkey/server/snapshot"
)

// restoreHistory adopts the replication id and offset from a loaded RDB file's aux fields. A replica can then resume
// from there. If the server is a primary, its former replicas can resume with PSYNC.
func (l *loader) restoreHistory(aux map[string]string) {
	h, id := l.history, aux[auxID]
	offset, err := strconv.ParseInt(aux[auxOffset], 10, 64)
	if len(id) != len(h.ID()) || err != nil || offset < 0 {
		h.Stop() // No replica can resume without an id, so drop the backlog that the load has filled.
		return
	}
	h.Restore(id, offset, l.streamDB(aux), l.isReplica())
	h.RestoreRecord(aux[snapshot.SyncSet], aux[snapshot.SyncAncestry])
	h.AddEarlier(earlierOf(aux)...)
	from := aof.ParseSource(aux[auxSource])
	if l.isReplica() {
		h.SetSource(repl.Source(from))
	} else {
		h.NoWriteSince(offset - from.Idle) // The load has appended only the deletions of expired keys.
	}
}

// earlierOf returns the former replication histories that a snapshot's data includes, from its aux fields.
func earlierOf(aux map[string]string) []repl.Span {
	spans := repl.ParseSpans(aux[snapshot.Earlier])
	if next, err := strconv.ParseInt(aux[snapshot.SecondOffset], 10, 64); err == nil && next > 0 {
		spans = append(spans, repl.Span{ID: aux[snapshot.SecondID], End: next - 1})
	}
	return spans
}

// streamDB returns the database that the replication stream had selected when the snapshot was made, or 0.
func (s *server) streamDB(aux map[string]string) int {
	db, err := strconv.Atoi(aux[auxDB])
	if err != nil {
		return 0
	}
	return s.known(db)
}

// restoreCheckpoint adopts the replication position in the last note of the AOF, which has just been loaded. A note
// vouches only for the bytes before it. Commands after it, the tail, come from a batch that a crash cut short, or from
// a Valkey, which writes no notes. What happens to them depends on the role:
//
//   - A replica resumes from the note. The tail is moved to another file and unloaded: either the primary sends it
//     again, or it is not part of the history.
//   - A primary begins a new history that continues the old one up to the note, and starts with the tail.
//   - In strict mode both drop the tail: none of it was acknowledged, and the position must be exact.
func (r *replay) restoreCheckpoint() error {
	if r.damaged && r.distrust(r.checkpoint.Position) {
		return nil
	}
	p := r.checkpoint
	tail := p.end - p.at
	var exact, isReplica bool
	r.Hold(func() { exact, isReplica = r.strict() && p.InSet(), r.isReplica() })
	switch {
	case p.ID == "":
		return nil
	case exact && tail > 0:
		if err := r.dropTail(); err != nil {
			return err
		}
		return r.restoreCheckpoint()
	case tail > tailMax:
		r.log.Info().Int64("tail_bytes", tail).Str("history", p.ID).
			Msg("The AOF has too much data after its last noted replication offset: a full sync comes next")
		return nil
	case !isReplica:
		return r.continueFromCheckpoint(p)
	case tail > 0:
		if err := r.dropTail(); err != nil {
			return err
		}
	}
	r.batch(func() {
		r.history.Restore(p.ID, p.Offset, r.known(p.DB), true)
		r.history.SetSource(repl.Source(p.Source))
		r.restoreRecord(p.Position)
	})
	r.log.Info().Int64("offset", p.Offset).Str("history", p.ID).
		Msg("The AOF ends at a noted replication offset, from which this replica can resume")
	return nil
}

// distrust keeps a server with a damaged AOF from adopting the replication position noted in it, so that any server
// with good data outranks it and replaces its data. On a primary outside strict mode it does nothing and reports false:
// that primary serves in any case, and without a position it would send the damage to its replicas in a full sync.
func (r *replay) distrust(noted aof.Position) (distrusted bool) {
	r.batch(func() {
		distrusted = r.strict() || r.isReplica()
		if r.strict() {
			r.history.Renew()
			r.history.Distrust(noted.Set, noted.Offset-noted.Source.Idle)
			r.log.Warn().Msg("Strict mode replaces this data by another server's. Only SENTINEL FAILOVER FORCE lets it lead")
		}
	})
	return distrusted
}

// restoreRecord adopts the strict-mode fields of a position noted in the AOF: the id of the data, the last in-sync set,
// and the ancestry (under which groups' sets the data was written).
func (r *replay) restoreRecord(p aof.Position) {
	h := r.history
	h.RestoreRecord(p.Set, p.Ancestry)
	if p.Data != "" && !h.Voided() && r.keepsID(p.Data) {
		h.SetHolder(repl.Holder{Run: h.Holder().Run, Data: p.Data})
	}
}

// dropTail moves the bytes after the last position note out of the AOF. Their commands have already run, so it then
// empties the databases and loads the AOF again.
func (r *replay) dropTail() error {
	p := r.checkpoint
	name, err := r.aof.CutTail(p.part, p.at, r.cutWarrant(p.part, p.at))
	if err != nil {
		r.log.Warn().Err(err).Msg("Cannot move the end of the AOF to another file")
		return err
	}
	r.log.Warn().Int64("bytes", p.end-p.at).Str("history", p.ID).Str("file", name).Int64("offset", p.Offset).
		Msg("The end of the AOF has no replication offset: it is moved to another file, and the stream resumes before it")
	r.batch(func() {
		r.engine.Keyspace.FlushAll(false)
		r.adoptSlotMap(nil)
	})
	r.before = 0
	if _, err = r.all(); err != nil {
		return err
	}
	if r.checkpoint.Position != p.Position || r.checkpoint.end != r.checkpoint.at {
		return fmt.Errorf("the AOF ends at offset %d of history %q, not at %d of %q", r.checkpoint.Offset, r.checkpoint.ID,
			p.Offset, p.ID)
	}
	return nil
}

// continueFromCheckpoint begins a primary's new replication history at p, and appends the AOF's commands after p to the
// replication stream.
func (r *replay) continueFromCheckpoint(p checkpoint) error {
	f, err := r.fs.Open(r.aof.Path(p.part))
	if err != nil {
		return fmt.Errorf("read the end of the AOF: %w", err)
	}
	defer func() { _ = f.Close() }() // The file was only read.
	in := aof.NewReader(io.NewSectionReader(f, p.at, p.end-p.at), p.at)
	r.batch(func() {
		r.history.Restore(p.ID, p.Offset, r.known(p.DB), false)
		r.restoreRecord(p.Position)
		r.history.SetSource(repl.Source{Idle: p.Source.Idle})
		db := p.db
		var b aof.Batch
		for err == nil {
			err = in.Next(&b)
			for _, c := range b.Commands {
				db = r.appendAgain(db, c.Argv)
			}
		}
	})
	if !errors.Is(err, io.EOF) {
		return fmt.Errorf("read the end of the AOF: %w", err)
	}
	r.log.Info().Int64("offset", p.Offset).Str("history", p.ID).
		Msg("The AOF notes a replication offset: replicas that are not beyond it can resume")
	return nil
}

// appendAgain appends a command from the AOF to the replication stream. It returns the database that is selected after
// the command.
func (r *replay) appendAgain(db int, argv [][]byte) int {
	switch {
	case session.EqualFold(argv[0], "select") && len(argv) == 2:
		n, _ := integer.Parse(argv[1]) // This SELECT has been replayed already, so its argument is valid.
		return int(n)
	case session.EqualFold(argv[0], "multi"), session.EqualFold(argv[0], "exec"):
		r.history.Append(effects.AnyDB, resp.AppendCommand(nil, argv...))
	default:
		r.history.Append(db, resp.AppendCommand(nil, argv...))
	}
	return db
}
