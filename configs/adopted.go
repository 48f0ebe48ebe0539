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
	// Ours is this server's own directive for the setting, in the built-in module. It is nil for a setting of
	// RedisTimeSeries, whose value under earlier releases only that module's library knows.
	Ours *Directive
}

// adopted returns the settings of Redis's modules whose effective value differs from that in earlier releases (see
// [Adopted]). Call it once all lines are read. It leaves out a setting that the configuration gives under this server's
// own name for it, since every release has applied such lines.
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
