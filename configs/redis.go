package configs

import (
	"slices"
	"strings"
)

// redisTuning lists the directives of Redis 7.4 to 8.12 that Valkey lacks, and that can be skipped without silently
// changing any reply: they only tune, or belong to commands that are unknown here. They are listed by name so that a
// typo is still refused.
var redisTuning = strings.Fields(`
	aof-load-broken aof-load-broken-max-size aof-load-corrupt-tail-max-size
	cluster-compatibility-sample-ratio cluster-slot-migration-handoff-max-lag-bytes
	cluster-slot-migration-max-archived-tasks cluster-slot-migration-sync-buffer-drain-timeout
	cluster-slot-migration-write-pause-timeout
	key-memory-histograms lazyexpire-nested-arbitrary-keys lookahead repl-rdb-channel replica-full-sync-buffer-limit
	array-slice-size array-sparse-kmax array-sparse-kmin off-cpu-tracking
	hash-max-template-entries hash-min-template-entries hash-rdb-load-max-template-entries
	hash-rdb-load-min-template-entries hash-rdb-load-template-disassembly-threshold
	backupdirname backup-sealed-ttl slowlog-entry-max-argc slowlog-entry-max-string-len stream-stats`)

// shortfall describes a directive of Redis that this server does not implement. This server behaves like Redis for at
// most one value of the directive.
type shortfall struct {
	// same is the value with which Redis behaves like this server, or empty for none.
	same string
	// instead describes what this server does if the directive has a value other than [shortfall.same], and what the
	// operator can do about it.
	instead string
	// refused makes any value other than [shortfall.same] a startup error instead of a warning. It is false only for lines
	// that an earlier release accepted, which must keep loading.
	refused bool
}

var redisShortfalls = map[string]shortfall{
	"preload-file": {refused: true,
		instead: "the server would start with other data. Copy the file to dbfilename, or the AOF into appenddirname"},
	"tls-expected-peer-name": {refused: true,
		instead: "any certificate of the authority would be accepted. Give the servers an authority of their own"},
	"json-auto-create-deep-paths": {same: "no", refused: true,
		instead: "JSON.SET would store nothing below a missing parent. Have the clients create the parents"},
	"bitmap-default-roaring": {same: "no", refused: true,
		instead: "a sparse bitmap would take the memory of a dense one. Plan for that"},

	"stream-idmp-duration": {same: "100", instead: "XADD IDMP remembers an id for 100 s, unless XCFGSET says otherwise"},
	"stream-idmp-maxsize":  {same: "100", instead: "XADD IDMP remembers 100 ids, unless XCFGSET says otherwise"},

	"search-on-timeout":   {same: "fail", instead: "a query that times out fails, and returns no part of its result"},
	"search-on-oom":       {same: "fail", instead: "a query that lacks memory fails"},
	"search-min-stem-len": {same: "4", instead: "words of 4 letters are stemmed, unless FT.CREATE has MINSTEMSIZE"},

	"search-multi-text-slop":       {same: "100", instead: "the distance between the strings of a JSON array is fixed"},
	"search-bm25std-tanh-factor":   {same: "4", instead: "BM25STD.TANH divides by 4"},
	"search-max-search-results":    {same: "-1", instead: "only LIMIT and memory bound the result of FT.SEARCH"},
	"search-max-aggregate-results": {same: "-1", instead: "only LIMIT and memory bound the result of FT.AGGREGATE"},
	"search-monitor-expiration":    {same: "yes", instead: "a query never finds a key or a field that has expired"},
	"search-_numeric-compress":     {same: "no", instead: "numbers are indexed exactly, so a range may have other ends"},
	"search-friso-ini":             {instead: "Chinese text is split into characters, without a dictionary"},
	"search-ext-load":              {instead: "the extension's scorers and expanders are refused"},
}

// isRedisOnly reports whether a lower-case name is a directive of Redis or of a module that ships with it. The query
// engine has too many to list, and its prefix resembles no directive of ours.
func isRedisOnly(name string) bool {
	_, fallsShort := redisShortfalls[name]
	return fallsShort || slices.Contains(redisTuning, name) || redisSettingNamed(name) != nil ||
		strings.HasPrefix(name, "search-")
}

// redisLine handles a directive that only Redis has: it applies it, skips it with a warning, or refuses it.
func (l *loader) redisLine(place SourceLine, name, value string) error {
	short, fallsShort := redisShortfalls[name]
	switch {
	case fallsShort && strings.EqualFold(value, short.same):
	case fallsShort && short.refused:
		return &LoadError{SourceLine: place, Reason: name + " exists only in Redis, and cannot be skipped safely",
			Hint: "Without it, " + short.instead + ", and remove the line."}
	case fallsShort:
		l.warn(place, "%s exists only in Redis and is skipped: %s", name, short.instead)
	case redisSettingNamed(name) != nil:
		l.redisLines = append(l.redisLines, offer{Setting{name, value}, place, place.File != ""})
	default:
		l.warn(place, "%s exists only in Redis and is skipped", name)
	}
	return nil
}

// redisValues maps values that only Redis has to the nearest one here, by directive.
var redisValues = map[string]map[string]string{
	"maxmemory-policy":   {"allkeys-lrm": "allkeys-lru", "volatile-lrm": "volatile-lru"},
	"repl-diskless-load": {"flushdb": "flush-before-load"},
}

// redisEvents removes the letters of keyspace events that only Redis has: the classes overwritten, type-changed, array
// and rate limit, and the four channels for the fields of a key.
var redisEvents = strings.NewReplacer("o", "", "c", "", "a", "", "r", "", "S", "", "T", "", "I", "", "V", "")

// translate replaces a value that only Redis has by the nearest one here, with a warning. Other values are returned
// unchanged.
func (l *loader) translate(place SourceLine, d *Directive, value string) string {
	ours, found := redisValues[d.Name][strings.ToLower(value)]
	if d.Name == "notify-keyspace-events" {
		ours = redisEvents.Replace(value)
		_, valid := parseNotify(ours)
		found = valid && ours != value
		if valid && strings.ContainsRune(value, pathHashEvents) {
			l.warn(place, "the class p of %s is skipped: this server has no path hashes", d.Name)
		}
	}
	if !found {
		return value
	}
	l.warn(place, "%s %s exists only in Redis; using %s instead", d.Name, value, Word(ours))
	return ours
}
