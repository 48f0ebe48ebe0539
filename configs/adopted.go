package configs

import (
	"cmp"
	"slices"
	"strings"
)

// Adopted is a setting of one of Redis's modules whose effective value differs from that in releases up to 0.4.0. Those
// releases skipped such settings, and used valkey-search's defaults whatever name the module was loaded under. Name is
// Redis's directive.
type Adopted struct {
	Setting
	Former string
	// Ours is the directive of the built-in module that holds the value. It is nil for a setting of RedisTimeSeries,
	// whose former value only the library knows.
	Ours *Directive
}

// adopted returns the Adopted settings, once all lines are read. It leaves out a setting that a line sets by this
// server's own name for it, which every release has applied.
func (l *loader) adopted(c *Config) (all []Adopted) {
	const scorerDefault = "BM25STD" // An empty search.default-scorer means this scorer.
	defaults := Defaults()
	for _, setting := range redisSettings {
		d, ok := Lookup(setting.ours)
		if !ok || !l.server.AsRedis(d.Module) {
			continue
		}
		hasOwnLine := slices.ContainsFunc(l.moduleLines, func(m moduleLine) bool { return m.Name == d.Name })
		value, former := cmp.Or(d.get(l.server), scorerDefault), cmp.Or(d.get(&defaults), scorerDefault)
		if !hasOwnLine && !strings.EqualFold(value, former) {
			all = append(all, Adopted{Setting{setting.directive, value}, former, d})
		}
	}
	for _, line := range c.offered {
		isTimeSeries := func(lib Library) bool { return timeSeriesArgument(lib, line.Name) != "" }
		if slices.ContainsFunc(l.libraries, isTimeSeries) {
			all = append(all, Adopted{Setting: line.Setting})
		}
	}
	return all
}
