package persist

import (
	"slices"

	"valkey/configs"
	"valkey/frontend/resp"
	"valkey/server/aof"
	"valkey/server/engine"
)

// authorship works out, during one load of the AOF, which server wrote each command. That matters because some JSON
// writes and flushes act differently in Redis and in Valkey. It implements engine.Authorship, and is used under the
// engine lock.
//
// A command is always replayed with the semantics that it had when one of our releases first ran it. Our releases all
// log JSON writes with Valkey's semantics. Commands can be Redis's only if Redis wrote the AOF's base file. Their
// semantics are then those of the first of our releases that loaded them (their heir).
type authorship struct {
	config *configs.Config
	base   writer
	// find reads the whole AOF a second time, so it is called only when a command's author first matters.
	find    func(summing bool) aof.Authors
	authors aof.Authors
	found   bool

	// part and start locate the command being replayed: the index of its AOF part, and its byte offset there.
	part  int
	start int64

	// assumed and clues concern commands of unknown origin: the AOF shows neither which server logged them, nor which
	// release has loaded them since.

	// assumed is true if the semantics of a command of unknown origin had to be guessed.
	assumed bool
	// clues maps each clue to the offset of the first command that gave it.
	clues map[engine.Clue]int64
	// diverged has the keys of the documents that Redis would have changed in other places.
	diverged map[string]bool
	// again is true from the second replay on, which gives all commands of unknown origin to their likelier author.
	again bool

	// guessedFlush is true if a flush was interpreted by the search module's current name (Redis's or Valkey's), because
	// the files do not record the name that it had when the flush was logged.
	guessedFlush bool
}

// readings maps the word in a "#MEANING:" line of the AOF to the meaning that it selects.
var readings = map[string]engine.Meaning{
	"valkey": engine.MeansValkey, "redis": engine.MeansRedis, "0.4.0": engine.MeansRedisCommands,
	"inferred": engine.MeansEither,
}

const meaningLines = "a line at the end of the last incr file: '" + resp.MeaningNote + "redis' for Redis and for " +
	"release 0.5.0, '" + resp.MeaningNote + "0.4.0', or '" + resp.MeaningNote + "valkey' for release 0.3.0 and for " +
	"'loadmodule json'"

func newAuthorship(config *configs.Config, find func(summing bool) aof.Authors) *authorship {
	return &authorship{config: config, find: find, clues: map[engine.Clue]int64{}, diverged: map[string]bool{}}
}

func (a *authorship) stretches() aof.Authors {
	if !a.found {
		a.authors, a.found = a.find(a.base.kind >= byRelease050), true
	}
	return a.authors
}

// underRedisName returns m if the JSON module is loaded under Redis's name for it, and Valkey's semantics otherwise.
func (a *authorship) underRedisName(m engine.Meaning) engine.Meaning {
	if a.config.AsRedis(&configs.JSONModule) {
		return m
	}
	return engine.MeansValkey
}

func (a *authorship) Meaning() engine.Meaning {
	if a.base.kind != byRedis {
		return engine.MeansValkey
	}
	s := a.stretches().At(a.part, a.start)
	noted, isNoted := readings[s.Reading]
	switch {
	case s.Author != aof.Anyone:
		return engine.MeansValkey
	case isNoted:
		return a.narrowed(noted)
	case s.Heir == aof.Summing:
		return a.underRedisName(engine.MeansRedis)
	case s.Heir == aof.Early:
		return a.underRedisName(engine.MeansRedisCommands)
	}
	a.assumed = true
	return a.narrowed(a.underRedisName(engine.MeansEither))
}

// narrowed resolves MeansEither (the write's author is unknown) by the clues seen so far. After a write that Redis
// would not have logged, the remaining commands must come from one of our releases.
func (a *authorship) narrowed(m engine.Meaning) engine.Meaning {
	switch {
	case m == engine.MeansEither && a.has(engine.NotRedis):
		return engine.MeansValkey
	case m == engine.MeansEither && a.again:
		return engine.MeansRedis
	}
	return m
}

func (a *authorship) Suggest(clue engine.Clue, key []byte) {
	if key != nil && a.assumed { // Under "#MEANING:inferred", an earlier load has already accepted the clues.
		if a.diverged[string(key)] {
			return // Redis had another document, in which it may well have found something.
		}
		a.diverged[string(key)] = true
	}
	if !a.has(clue) {
		a.clues[clue] = a.start
	}
}

func (a *authorship) has(clue engine.Clue) bool {
	_, found := a.clues[clue]
	return found
}

// inDoubt reports whether the first replay has run a command otherwise than its likelier author would have. Without a
// sign of one of our releases, that author is Redis, as releases 0.4.0 and 0.5.0 assumed.
func (a *authorship) inDoubt() bool {
	if a.has(engine.NotRedis) {
		return a.has(engine.WrongIfOurs)
	}
	return a.has(engine.WrongIfRedis)
}

// FlushEndsDictionaries reports whether the flush being replayed also deleted the search dictionaries (FT.DICTADD). A
// flush did so in Redis, and in release 0.5.0 if the search module was loaded under Redis's name for it. Earlier
// releases kept the dictionaries, and later ones log what happens to them after the flush.
func (a *authorship) FlushEndsDictionaries() bool {
	if a.base.kind == byLaterRelease {
		return false
	}
	asRedis := a.config.AsRedis(&configs.SearchModule)
	s := a.stretches().At(a.part, a.start)
	switch {
	case s.Author == aof.Summing && a.base.kind == byRelease050:
		return slices.Contains(a.base.asRedis, configs.SearchModule.Name)
	case s.Author == aof.Summing && a.base.kind == byValkey && a.authors[0].Author == aof.Summing:
		// Release 0.5.0 wrote the AOF's base file, which would list the module if it had been loaded under Redis's name.
		return false
	case s.Author == aof.Summing:
		a.guessedFlush = true
		return asRedis
	case s.Author == aof.Early || s.Heir == aof.Early || a.base.kind != byRedis:
		return false
	}
	_, isNoted := readings[s.Reading]
	if isNoted || s.Heir == aof.Summing {
		return asRedis && (!isNoted || s.Reading == "redis")
	}
	a.assumed = true
	if asRedis {
		a.Suggest(engine.WrongIfRedis, nil)
	}
	return asRedis && a.again && !a.has(engine.NotRedis)
}

// reading returns the value for the AOF's "#MEANING:" line, which makes later loads replay JSON writes with the
// semantics that this load guessed. It returns "" if nothing was guessed.
func (a *authorship) reading() string {
	switch {
	case !a.assumed:
		return ""
	case !a.config.AsRedis(&configs.JSONModule), a.has(engine.NotRedis) && a.again:
		return "valkey"
	case a.has(engine.NotRedis):
		return "inferred" // The same commands will give the same clues again.
	}
	return "redis"
}

// endsEarly reports whether a release before 0.5.0 may have been the last to write the AOF.
func (a *authorship) endsEarly() bool {
	if a.base.kind >= byRelease050 {
		return false
	}
	last, found := a.stretches().Last()
	switch {
	case !found:
		return a.base.kind == byValkey
	case last.Author == aof.Summing || last.Heir == aof.Summing:
		return false
	case a.base.kind == byRedis:
		return last.Author == aof.Early || last.Heir == aof.Early || a.has(engine.NotRedis) ||
			last.Reading != "" && last.Reading != "redis"
	}
	return true
}

// concludeLoad follows the startup load of the AOF. It records any guess about the commands' authors in the AOF, and
// logs warnings about it. The engine lock is held.
func (r *replay) concludeLoad() {
	a := r.authorship
	if reading := a.reading(); reading != "" {
		r.aof.NoteMeaning(reading)
	}
	if a.has(engine.WrongIfOurs) && !a.has(engine.NotRedis) {
		r.log.Warn().Int64("offset", a.clues[engine.WrongIfOurs]).Msg("The AOF began in Redis, and a JSON write in it was " +
			"replayed as RedisJSON runs it. If Redis has not written it, stop the server before any write, and name the " +
			"one that has by " + meaningLines)
	}
	if a.guessedFlush {
		r.log.Warn().Msg("A flush in the AOF has met dictionaries of FT.DICTADD. If release 0.5.0 has logged it under " +
			"another name of the search module than today's, they may have other words than before. BGREWRITEAOF ends this " +
			"warning")
	}
	r.loader.checkStream()
	r.loader.advise(a.endsEarly)
}

// findAuthors opens the parts of the AOF that is being loaded, and passes them to aof.FindAuthors.
func (r *replay) findAuthors(parts []aof.Sized, summing bool) aof.Authors {
	var open []aof.Extent
	for _, p := range parts {
		f, err := r.fs.Open(r.aof.Path(p.Part))
		if err != nil {
			break // The load fails at this part too, and says why.
		}
		defer func() { _ = f.Close() }() // The file was only read.
		open = append(open, aof.Extent{Sized: p, File: f})
	}
	return aof.FindAuthors(open, summing)
}
