package persist

import (
	"errors"
	"fmt"
	"os"
	"strconv"

	"valkey/internal/clock"
	"valkey/internal/datafile"
	"valkey/internal/slot"
	"valkey/server/aof"
	"valkey/server/cluster/routing"
	"valkey/server/engine/observe"
	"valkey/server/snapshot"
	"valkey/store"
	"valkey/store/rdb"
)

// auxPointInTime is the aux field of a recovered dump that holds the Unix time of its data, or 0 if that is unknown.
const auxPointInTime = "point-in-time"

// Recovered summarizes the dump that Recover has written.
type Recovered struct {
	Keys int
	// Expired is how many of the Keys have an expiry time that has already passed.
	Expired int
	// Unserved counts the keys that are left out, because the cluster node held them without serving their slots.
	Unserved int
	// Skipped names the commands and the types of values that Recovery.SkipsUnknown has left out.
	Skipped []string
}

// Recovery says which data Recover saves, and where.
type Recovery struct {
	Point aof.Point
	// Stream, unless nil, takes the place of the files of Point.
	Stream Stream
	Keys   KeyPattern
	// Sifts leaves all other keys out of the replay too. Recover then fails if that might change the result.
	Sifts bool
	// SkipsUnknown leaves the commands and values of C modules out of a Stream.
	SkipsUnknown bool
	// Dump is "" to only count the keys.
	Dump string
}

// Recoverer turns AOFs into dumps. Its methods take the engine lock themselves.
type Recoverer struct {
	replayer
	jobs *Jobs
}

// Recoverer dedicates a new server to recovery. It must never serve: it stays in the loading state, so no key expires.
func (s *Storage) Recoverer() *Recoverer {
	s.recovers = true
	return &Recoverer{replayer{server: s.server, loader: &s.loader}, &s.Scheduler.Jobs}
}

// Recover replays an AOF up to a point, and saves the result atomically as a dump.
func (c *Recoverer) Recover(want Recovery) (got Recovered, err error) {
	skipper := newSkipper(&c.engine.Cmds.Shared().Catalog, c.store.Kinds())
	authors, err := c.replayTo(want, skipper)
	if err != nil {
		return got, err
	}
	c.Hold(func() {
		if failed := c.engine.Stats.UnexpectedErrors; failed > 0 {
			err = fmt.Errorf("%d commands of the append-only file have failed, so the dump would be wrong", failed)
			return
		}
		aux := c.keepOnly(want.Keys)
		unserved := c.leaveOut(routing.RecoveryOf(&c.engine.Parts).ReleaseHidden())
		got = c.count()
		got.Unserved, got.Skipped = unserved, skipper.names()
		if want.Dump == "" {
			return
		}
		o := c.recoveredOptions(want.Dump)
		o.Aux = append(o.Aux, aux...)
		// If a release before 0.5.0 may have written the AOF last, omit these fields. The dump then looks like that
		// release's, and the server that loads it logs upgrade advice.
		if !authors.endsEarly() {
			base := authors.base
			base.kind = byLaterRelease
			o.Aux = append(o.Aux, base.aux()...)
		}
		o.Aux = append(o.Aux, snapshot.Aux{Name: auxPointInTime, Value: strconv.FormatInt(want.Point.Unix, 10)})
		err = c.jobs.snapshotNow(o)
	})
	return got, err
}

// keepOnly deletes all keys but the given ones, and returns the aux fields that say so.
func (c *Recoverer) keepOnly(keys KeyPattern) []snapshot.Aux {
	if keys == nil {
		return nil
	}
	for db := range c.store.Each {
		if hasOnly(db, keys) {
			continue
		}
		drop := func(e store.Entry) {
			if !keys.has(e.Key()) {
				db.Remove(e)
			}
		}
		for cursor := db.Scan(0, drop); cursor != 0; {
			cursor = db.Scan(cursor, drop)
		}
	}
	return []snapshot.Aux{{Name: rdb.AuxPartial, Value: "1"}, {Name: rdb.AuxPattern, Value: string(keys)}}
}

// hasOnly reports whether all keys of a database match, as they do after most sifted replays. It is several
// times faster than a scan that may delete, since it can prefetch.
func hasOnly(db *store.DB, keys KeyPattern) bool {
	for e := range db.All {
		if !keys.has(e.Key()) {
			return false
		}
	}
	return true
}

// leaveOut deletes the keys of slots, and returns their number.
func (c *Recoverer) leaveOut(slots *slot.Set) (keys int) {
	for n := range slots.All() {
		keys += c.engine.Keyspace.SlotKeys(n)
	}
	c.engine.Keyspace.DropSlots(slots, false, nil)
	return keys
}

// Replay is like Recover, but saves nothing.
func (c *Recoverer) Replay(point aof.Point) error {
	_, err := c.replayTo(Recovery{Point: point}, nil)
	return err
}

func (c *Recoverer) replayTo(want Recovery, skipper *skipper) (*authorship, error) {
	if want.Stream != nil {
		return c.replayStream(want, skipper)
	}
	point := want.Point
	a := newAuthorship(c.config, func(summing bool) aof.Authors { return aof.FindAuthors(point.Log, summing) })
	first := &replay{replayer: c.replayer, locked: c.Hold, authorship: a}
	// In an AOF that began in Redis, any key may show what a command means.
	if want.Sifts && writerOf(point.Log[0].Aux()).kind != byRedis {
		first.sieve = &sieve{keys: want.Keys, catalog: &c.engine.Cmds.Shared().Catalog}
	}
	return a, first.unambiguously(func(r *replay) error {
		for i, p := range point.Parts {
			a.part = i
			if err := r.content(p.File, p.Sized, false); err != nil {
				return fmt.Errorf("%s: %w", p.Name, err)
			}
		}
		if r.sieve != nil && r.damaged { // A sifted replay is silent, so leave the warning to a whole one.
			return errors.New("the append-only file fails its checksum")
		}
		return nil
	})
}

// recoveredOptions announces the save of a recovered dump to the observers, and returns its snapshot options.
func (c *Recoverer) recoveredOptions(dump string) snapshot.Options {
	f := &snapshot.File{
		FS: c.fs, Temp: fmt.Sprintf("%s.%d.tmp", dump, os.Getpid()), Name: dump, Warrant: datafile.Ordered,
		Incremental: true,
	}
	c.announce(observe.SaveBegins, nil)
	return c.jobs.Options(f, rdb.V80, false)
}

func (c *Recoverer) count() (got Recovered) {
	now := clock.WallNow()
	for db := range c.store.Each {
		got.Keys += db.Len()
		if db.Volatile() == 0 {
			continue
		}
		for e := range db.All {
			if e.ExpiredAt(now.Ms()) {
				got.Expired++
			}
		}
	}
	return got
}
