package persist

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"valkey/server/aof"
	"valkey/server/cluster/routing"
	"valkey/server/engine"
	"valkey/server/repl"
	"valkey/server/snapshot"
	"valkey/store/rdb"
)

// Salvaged summarizes the dump that Salvage has written, and what it had to leave out.
type Salvaged struct {
	Recovered
	// SkippedBytes counts the bytes left out: unparsable ones, an unfinished transaction, and the rest of a broken
	// snapshot.
	SkippedBytes   int64
	FailedCommands int64
}

// Salvage is like Recover, but loads whatever is readable from logs that may be damaged, each on top of the previous
// ones. An RDB file counts as a log with only a base. Each part's commands are read into memory at once. partial marks
// the dump as no whole data set.
func (c *Recoverer) Salvage(logs [][]aof.Extent, dump string, partial bool) (got Salvaged, err error) {
	c.config.Rdbchecksum = false // One flipped bit must not cost a whole snapshot.
	var written map[dbKey]bool
	if partial {
		written = map[dbKey]bool{}
	}
	for n, parts := range logs {
		v := &salvage{replay: replay{replayer: c.replayer, locked: c.Hold}, got: &got, written: written}
		v.authorship = newAuthorship(c.config, func(summing bool) aof.Authors { return aof.FindAuthors(parts, summing) })
		for i, p := range parts {
			v.authorship.part = i
			if err := v.part(p, n == 0); err != nil {
				return got, fmt.Errorf("%s: %w", p.Name, err)
			}
		}
	}
	c.config.Rdbchecksum = true
	c.Hold(func() {
		got.FailedCommands += int64(c.engine.Stats.UnexpectedErrors)
		// Damage may have swallowed the end of an import. Keys that only the slot map hides stay too, as they may be the
		// last copy of acknowledged writes.
		unserved := 0
		if !partial && got.SkippedBytes == 0 && got.FailedCommands == 0 {
			unserved = c.leaveOut(routing.RecoveryOf(&c.engine.Parts).Arriving())
		}
		got.Recovered = c.count()
		got.Unserved = unserved
		o := c.recoveredOptions(dump)
		if partial {
			o.Aux = append(o.Aux, c.partialAux(written)...)
		}
		err = c.jobs.snapshotNow(o)
	})
	return got, err
}

// partialAux returns the aux fields of a dump that has only the written keys.
func (c *Recoverer) partialAux(written map[dbKey]bool) []snapshot.Aux {
	aux := []snapshot.Aux{{Name: rdb.AuxPartial, Value: "1"}}
	for key := range written {
		name := []byte(key.name)
		if c.known(key.db) == key.db && !c.store.DB(key.db).Find(name, c.store.Hash(name)).Exists() {
			aux = append(aux, snapshot.Aux{Name: rdb.AuxDeleted, Value: fmt.Sprintf("%d %s", key.db, name)})
		}
	}
	return aux
}

// salvage is a replay that skips damage and continues after it.
type salvage struct {
	replay
	got *Salvaged
	// written collects the keys that the commands write, unless it is nil.
	written map[dbKey]bool
}

var errLaterSnapshot = errors.New("only the first file or folder may have a snapshot")

func (v *salvage) part(p aof.Extent, mayHaveSnapshot bool) error {
	offset, err := v.preamble(p.File, p.Sized)
	switch {
	case !mayHaveSnapshot && (err != nil || offset > 0):
		return errLaterSnapshot
	case Lacking(err) == "modules", Lacking(err) == "memory":
		return err
	case err != nil: // The keys that were loaded before the damage are kept.
		v.got.SkippedBytes += max(p.Size-v.loader.bytes, 1)
		return nil
	}
	content := make([]byte, p.Size-offset)
	if _, err := io.ReadFull(io.NewSectionReader(p.File, offset, p.Size-offset), content); err != nil {
		return err
	}
	if v.written != nil {
		for c := range v.commandsOf(content) {
			for _, key := range c.written {
				v.written[key] = true
			}
		}
	}
	v.Hold(func() {
		v.client = v.engine.NewReplayClient()
		v.engine.Authorship = v.authorship
		v.commands(content, offset)
		v.engine.Authorship = nil
	})
	return nil
}

// commands executes the readable commands in content. It runs transactions without their MULTI and EXEC, since damage
// may have destroyed either. Only a transaction that is unfinished at the end of content is left out.
func (v *salvage) commands(content []byte, offset int64) {
	var queued []aof.Salvaged
	inMulti := false
	for c := range aof.Salvage(content) {
		v.got.SkippedBytes += int64(c.Skipped)
		if c.Argv == nil {
			break
		}
		begins, ends := bytes.EqualFold(c.Argv[0], []byte("MULTI")), bytes.EqualFold(c.Argv[0], []byte("EXEC"))
		if !begins && !ends && !repl.ChangesNothing(c.Argv[0]) {
			queued = append(queued, c)
		}
		if begins || ends || c.Skipped > 0 || !inMulti {
			for _, q := range queued {
				v.command(q, offset)
			}
			queued, inMulti = queued[:0], begins
		}
	}
	if len(queued) > 0 {
		v.got.SkippedBytes += int64(len(content) - queued[0].Start)
	}
}

func (v *salvage) command(c aof.Salvaged, offset int64) {
	e := v.engine
	window := []engine.Prepared{{Client: v.client, Argv: c.Argv}}
	e.Prepare(window)
	v.authorship.start = offset + int64(c.Start)
	if e.Replay(&window[0]) != nil {
		v.got.FailedCommands++
	}
}
