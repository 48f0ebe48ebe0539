package configs

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
)

// redisSetting is a setting of one of Redis's modules. Redis 8 has it as a directive without the module's name in
// front, and Redis Stack as an argument of loadmodule.
type redisSetting struct {
	directive string
	// argument is the setting's name as a loadmodule argument, or empty if it has none.
	argument string
	// ours is the directive of a built-in module with the same meaning, or empty if there is none.
	ours string
	// ceiling, unless 0, is the maximum value of the built-in directive named by the field ours. It replaces larger
	// values, and also Redis's 0, which means no limit.
	ceiling uint64
}

var redisSettings = []redisSetting{
	{directive: "search-default-dialect", argument: "DEFAULT_DIALECT", ours: "search.default-dialect"},
	{directive: "search-default-scorer", argument: "DEFAULT_SCORER", ours: "search.default-scorer"},
	{directive: "search-timeout", argument: "TIMEOUT", ours: "search.default-timeout-ms", ceiling: queryTimeoutMaxMs},
	{directive: "search-min-prefix", argument: "MINPREFIX", ours: "search.tag-min-prefix-length"},
	{directive: "search-max-prefix-expansions", argument: "MAXPREFIXEXPANSIONS",
		ours: "search.max-term-expansions", ceiling: expansionsMax},
	{directive: "search-max-prefix-expansions", argument: "MAXEXPANSIONS"},
	{directive: "search-on-timeout", argument: "ON_TIMEOUT"},
	{directive: "search-on-oom", argument: "ON_OOM"},
	{directive: "search-min-stem-len", argument: "MINSTEMLEN"},
	{directive: "search-multi-text-slop", argument: "MULTI_TEXT_SLOP"},
	{directive: "search-bm25std-tanh-factor", argument: "BM25STD_TANH_FACTOR"},
	{directive: "search-max-search-results", argument: "MAXSEARCHRESULTS"},
	{directive: "search-max-aggregate-results", argument: "MAXAGGREGATERESULTS"},
	{directive: "search-friso-ini", argument: "FRISOINI"},
	{directive: "search-ext-load", argument: "EXTLOAD"},

	{directive: "bf-error-rate", argument: "ERROR_RATE", ours: "bf.bloom-fp-rate"},
	{directive: "bf-initial-size", argument: "INITIAL_SIZE", ours: "bf.bloom-capacity"},
	{directive: "bf-expansion-factor", ours: "bf.bloom-expansion"},
	{directive: "cf-bucket-size"},
	{directive: "cf-expansion-factor"},
	{directive: "cf-initial-size"},
	{directive: "cf-max-expansions"},
	{directive: "cf-max-iterations"},

	{directive: "ts-chunk-size-bytes", argument: "CHUNK_SIZE_BYTES"},
	{directive: "ts-compaction-policy", argument: "COMPACTION_POLICY"},
	{directive: "ts-duplicate-policy", argument: "DUPLICATE_POLICY"},
	{directive: "ts-encoding", argument: "ENCODING"},
	{directive: "ts-global-password", argument: "OSS_GLOBAL_PASSWORD"},
	{directive: "ts-ignore-max-time-diff", argument: "IGNORE_MAX_TIME_DIFF"},
	{directive: "ts-ignore-max-val-diff", argument: "IGNORE_MAX_VAL_DIFF"},
	{directive: "ts-libmr-protocol", argument: "LIBMR_PROTOCOL"},
	{directive: "ts-num-threads", argument: "NUM_THREADS"},
	{directive: "ts-retention-policy", argument: "RETENTION_POLICY"},
	{directive: "ts-topology-events", argument: "ts-topology-events"},

	{directive: "vset-force-single-threaded-execution"},
}

// redisDefaults are the defaults that differ when a module is loaded under the file name of Redis's version. RedisBloom
// has no limit on the size of a value, and allows a first filter of 2³⁰ items.
var redisDefaults = []Setting{{"search.default-dialect", "1"}, {"bf.bloom-memory-usage-limit", "4294967296"}}

// redisSettingNamed returns the setting whose directive is name, ignoring case, or nil.
func redisSettingNamed(name string) *redisSetting {
	i := slices.IndexFunc(redisSettings, func(s redisSetting) bool { return strings.EqualFold(s.directive, name) })
	if i < 0 {
		return nil
	}
	return &redisSettings[i]
}

// standIn returns the built-in module's equivalent of the Redis directive with the given name. It finds one only if
// that module was loaded under Redis's file name.
func (s *Server) standIn(name string) (*Directive, bool) {
	if setting := redisSettingNamed(name); setting != nil {
		if d, ok := Lookup(setting.ours); ok && s.AsRedis(d.Module) {
			return d, true
		}
	}
	return nil, false
}

// ourValue converts the value of s, a setting of a Redis module, for the equivalent built-in directive: it caps the
// value at that directive's maximum.
func (s Setting) ourValue() string {
	if setting := redisSettingNamed(s.Name); setting != nil && setting.ceiling > 0 {
		if n, err := strconv.ParseUint(s.Value, 10, 64); err == nil && (n == 0 || n > setting.ceiling) {
			return strconv.FormatUint(setting.ceiling, 10)
		}
	}
	return s.Value
}

// answersTo reports whether name refers to d, a library's directive. The settings of Redis's modules also match without
// the module prefix.
func (d *Directive) answersTo(name string) bool {
	return strings.EqualFold(d.Name, name) ||
		redisSettingNamed(name) != nil && strings.EqualFold(d.Name, d.library+"."+name)
}

// redisArgs applies the loadmodule arguments that Redis's version of m knows, and returns the others.
func (l *loader) redisArgs(place SourceLine, m *Module, args []string) (rest []string, err error) {
	directives := l.redisLines
	l.redisLines = nil
	for len(args) > 0 && err == nil {
		i := slices.IndexFunc(redisSettings, func(s redisSetting) bool {
			return s.argument != "" && strings.EqualFold(s.argument, args[0]) && strings.HasPrefix(s.directive, m.Name+"-")
		})
		if i < 0 || len(args) < 2 {
			rest = append(rest, args[0])
			args = args[1:]
			continue
		}
		err = l.redisLine(place, redisSettings[i].directive, args[1])
		args = args[2:]
	}
	// A directive overrides a loadmodule argument, whichever comes first in the file.
	l.redisLines = append(l.redisLines, directives...)
	return rest, err
}

// finishRedisModules passes the settings of Redis's modules to the built-in modules and to the libraries.
func (l *loader) finishRedisModules(c *Config) {
	for _, s := range redisDefaults {
		if d, _ := Lookup(s.Name); c.AsRedis(d.Module) {
			l.setUnderOurs(d, offer{Setting: s, included: true})
		}
	}
	for _, line := range l.redisLines {
		if d, ok := c.standIn(line.Name); ok {
			l.setUnderOurs(d, line)
		} else if len(l.libraries) == 0 {
			l.warn(line.place, "%s", line.skipped())
		} else {
			c.offered = append(c.offered, line)
		}
	}
}

// setUnderOurs sets the built-in directive d from line, which uses Redis's name for the setting, unless another line
// sets d by its own name. CONFIG REWRITE writes d's own name only once the value has changed, so that the file still
// works with Redis and earlier releases.
func (l *loader) setUnderOurs(d *Directive, line offer) {
	next := *l.server
	if err := d.set(&next, []string{line.ourValue()}); err != nil {
		l.warn(line.place, "%s is skipped: %v", line.Name, err) // Only a warning, since earlier releases accepted any value.
		return
	}
	own := slices.IndexFunc(l.moduleLines, func(m moduleLine) bool { return m.Name == d.Name })
	if own < 0 {
		*l.server = next
	}
	if line.included && (own < 0 || !l.included[d]) {
		l.inherited[d] = d.get(&next)
		l.included[d] = own < 0
	}
}

func (o offer) skipped() string {
	return fmt.Sprintf("%s exists only in Redis and is skipped: no module that is loaded has that setting", o.Name)
}

// timeSeriesArgument returns the argument of RedisTimeSeries that a directive stands for, or "". That library registers
// its directives only with a server that calls itself Redis 8.
func timeSeriesArgument(l Library, directive string) string {
	setting := redisSettingNamed(strings.TrimPrefix(directive, "timeseries."))
	isLibrary := strings.Contains(strings.ToLower(path.Base(l.Path)), "timeseries")
	if !isLibrary || setting == nil || !strings.HasPrefix(setting.directive, "ts-") {
		return ""
	}
	return setting.argument
}

// ArgumentsOf returns the arguments with which a module library is loaded: those of its loadmodule line, and those
// derived from equivalent directives.
func (c *Config) ArgumentsOf(l Library) []string {
	args := slices.Clone(l.Args)
	for _, o := range c.offered {
		name := timeSeriesArgument(l, o.Name)
		if name == "" || o.Value == "" {
			continue
		}
		at := slices.IndexFunc(args, func(arg string) bool { return strings.EqualFold(arg, name) })
		if at >= 0 && at+1 < len(args) {
			args[at+1] = o.Value
		} else {
			args = append(args, name, o.Value)
		}
	}
	return args
}

// addRedisBloom arranges for RedisBloom's library to be loaded beside the built-in module, if its file exists.
func (l *loader) addRedisBloom(place SourceLine, file string, args []string) {
	const lacking = "these of its commands are not available: BF.SCANDUMP, BF.LOADCHUNK, CF.*, CMS.*, TDIGEST.* and TOPK.*"
	if _, err := l.fs.Stat(joinPath(l.server.Dir, file)); err != nil {
		l.warn(place, "%s is not there, so %s. For those, give the path of Redis's library", file, lacking)
		return
	}
	l.libraries = append(l.libraries, Library{
		Path: file, Args: args, Place: place, Beside: &BloomModule, Without: "the built-in module is on, but " + lacking,
	})
}

// HasLibraryBeside reports whether a shared library is to be loaded in addition to the built-in module m, under the
// same name.
func (c *Config) HasLibraryBeside(m *Module) bool {
	return slices.ContainsFunc(c.Libraries, func(l Library) bool { return l.Beside == m })
}
