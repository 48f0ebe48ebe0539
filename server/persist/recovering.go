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
}

// Recovery says which data Recover saves, and where.
type Recovery struct {
	Point aof.Point
	Keys  KeyPattern
	// Sifts leaves all other keys out of the replay too. Recover then fails if that might change the result.
	Sifts bool
	Dump  string
}

// Recover replays an AOF up to a point, and saves the result atomically as a dump. It is only for a new server
// that never serves. Such a server stays in the loading state, so no key expires. Recover takes the engine lock itself.
func (s *Storage) Recover(want Recovery) (got Recovered, err error) {
	authors, err := s.replayTo(want)
	if err != nil {
		return got, err
	}
	s.Hold(func() {
		if failed := s.engine.Stats.UnexpectedErrors; failed > 0 {
			err = fmt.Errorf("%d commands of the append-only file have failed, so the dump would be wrong", failed)
			return
		}
		aux := s.keepOnly(want.Keys)
		unserved := s.leaveOut(routing.RecoveryOf(&s.engine.Parts).ReleaseHidden())
		got = s.count()
		got.Unserved = unserved
		o := s.recoveredOptions(want.Dump)
		o.Aux = append(o.Aux, aux...)
		// If a release before 0.5.0 may have written the AOF last, omit these fields. The dump then looks like that
		// release's, and the server that loads it logs upgrade advice.
		if !authors.endsEarly() {
			base := authors.base
			base.kind = byLaterRelease
			o.Aux = append(o.Aux, base.aux()...)
		}
		o.Aux = append(o.Aux, snapshot.Aux{Name: auxPointInTime, Value: strconv.FormatInt(want.Point.Unix, 10)})
		err = s.snapshotNow(o)
	})
	return got, err
}

// keepOnly deletes all keys but the given ones, and returns the aux fields that say so.
func (s *Storage) keepOnly(keys KeyPattern) []snapshot.Aux {
	if keys == nil {
		return nil
	}
	for db := range s.store.Each {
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

// leaveOut deletes the keys of slots, and returns their number.
func (s *Storage) leaveOut(slots *slot.Set) (keys int) {
	for n := range slots.All() {
		keys += s.engine.Keyspace.SlotKeys(n)
	}
	s.engine.Keyspace.DropSlots(slots, false, nil)
	return keys
}

// Replay is like Recover, but saves nothing.
func (s *Storage) Replay(point aof.Point) error {
	_, err := s.replayTo(Recovery{Point: point})
	return err
}

func (s *Storage) replayTo(want Recovery) (*authorship, error) {
	point := want.Point
	s.recovers = true
	a := newAuthorship(s.config, func(summing bool) aof.Authors { return aof.FindAuthors(point.Log, summing) })
	first := &replay{s: s, locked: s.Hold, authorship: a}
	// In an AOF that began in Redis, any key may show what a command means.
	if want.Sifts && writerOf(point.Log[0].Aux()).kind != byRedis {
		first.sieve = &sieve{keys: want.Keys, catalog: &s.engine.Cmds.Shared().Catalog}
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
func (s *Storage) recoveredOptions(dump string) snapshot.Options {
	f := &snapshot.File{
		FS: s.fs, Temp: fmt.Sprintf("%s.%d.tmp", dump, os.Getpid()), Name: dump, Warrant: datafile.Ordered,
		Incremental: true,
	}
	s.announce(observe.SaveBegins, nil)
	return s.Jobs.Options(f, rdb.V80, false)
}

func (s *Storage) count() (got Recovered) {
	now := clock.WallNow()
	for db := range s.store.Each {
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
