package persist

import (
	"errors"
	"fmt"
	"slices"

	"valkey/frontend/resp"
	"valkey/internal/clock"
	"valkey/server/aof"
	"valkey/server/engine"
	"valkey/store"
	"valkey/store/json"
)

// ErrAmbiguous is the refusal of an AOF whose data depends on which server has written it.
var ErrAmbiguous = errors.New("the AOF began in Redis, and its files do not show whether Redis or one of our " +
	"releases has continued it")

// subject is a JSON key or a search dictionary. No other data depends on the author of a command.
type subject struct {
	kind string
	db   int
	name string
}

// outcome is what a replay has left in a subject.
type outcome struct {
	document json.Fingerprint
	expires  bool
	words    []string
}

func (o outcome) matches(other outcome) bool {
	return o.document.Matches(other.document) && o.expires == other.expires && slices.Equal(o.words, other.words)
}

// unambiguously loads an AOF by calling load. If a command may have had other semantics than it was given, the data is
// dropped and loaded again with those. The second result stays, unless the two differ. Only results can tell, since a
// later write may erase a difference, enlarge it, or carry it to another key.
func (r *replay) unambiguously(load func(*replay) error) error {
	a := r.authorship
	stats := r.engine.Stats
	var failedBefore uint64
	r.locked(func() { failedBefore = stats.UnexpectedErrors })
	if err := load(r); err != nil || !a.inDoubt() {
		return err
	}
	r.log.Info().Msg("The AOF began in Redis, and some of its writes have two meanings. Loading it again to compare them")
	now := clock.WallNow()
	first := r.outcomes(now)
	r.locked(func() {
		r.engine.Keyspace.FlushAll(false) // The base snapshot replaces functions, indexes and dictionaries.
		stats.UnexpectedErrors = failedBefore
		a.again = true
	})
	if err := load(&replay{replayer: r.replayer, locked: r.locked, quit: r.quit, authorship: a}); err != nil {
		return err
	}
	if differing := differences(first, r.outcomes(now)); len(differing) > 0 {
		return a.refusal(differing)
	}
	return nil
}

// outcomes describes all dictionaries, and the JSON keys that have not expired by now.
func (r *replay) outcomes(now clock.Wall) map[subject]outcome {
	all := map[subject]outcome{}
	var dbs []*store.DB
	r.locked(func() {
		dbs = slices.Collect(r.store.Each)
		if d := engine.Feature[engine.Dictionaries](&r.engine.Parts); d != nil {
			d.EachDictionary(func(db int, name string, words []string) {
				all[subject{"dictionary", db, name}] = outcome{words: words}
			})
		}
	})
	for _, db := range dbs {
		note := func(e store.Entry) {
			if e.Type() == store.JSON && !e.ExpiredAt(now.Ms()) {
				all[subject{"key", db.ID(), string(e.Key())}] = outcome{
					document: json.Of(e.Value()).Fingerprint(), expires: e.ExpireAt() != store.NoExpire,
				}
			}
		}
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			r.locked(func() { cursor = db.Scan(cursor, note) })
		}
	}
	return all
}

// differences names the subjects that only one replay has left, or whose outcomes differ. It consumes first.
func differences(first, second map[subject]outcome) (names []string) {
	for s, o := range second {
		if earlier, found := first[s]; found && earlier.matches(o) {
			delete(first, s)
		} else {
			first[s] = o
		}
	}
	for s := range first {
		names = append(names, fmt.Sprintf("the %s %.200q in database %d", s.kind, s.name, s.db))
	}
	return names
}

// refusal returns an ErrAmbiguous with the remedies. It names a key even under hide-user-data-from-log, since the
// operator needs one to check the choice that it asks for.
func (a *authorship) refusal(differing []string) error {
	what := slices.Min(differing)
	if len(differing) > 1 {
		what += fmt.Sprintf(", and of %d more", len(differing)-1)
	}
	err := fmt.Errorf("%w. That decides the value of %s. Start the server that last had this folder, run BGREWRITEAOF, "+
		"and stop it once that has ended. Or name that server by %s", ErrAmbiguous, what, meaningLines)
	for _, s := range a.authors {
		if _, known := readings[s.Reading]; s.Reading != "" && !known {
			return fmt.Errorf("%w. The line %q names no server; one that follows it replaces it", err,
				resp.MeaningNote+s.Reading)
		}
	}
	return err
}

// MayBeAmbiguous reports whether an AOF began in Redis, and has commands whose author its files do not show. It loads
// no data.
func MayBeAmbiguous(parts []aof.Extent) bool {
	return writerOf(parts[0].Aux()).kind == byRedis &&
		slices.ContainsFunc(aof.FindAuthors(parts, false), func(s aof.Stretch) bool {
			noted, isNoted := readings[s.Reading]
			return s.Author == aof.Anyone && s.Heir == aof.Anyone && (!isNoted || noted == engine.MeansEither)
		})
}
