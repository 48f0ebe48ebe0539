package persist

import (
	"path"
	"slices"

	"valkey/configs"
	"valkey/configs/upgrade"
	"valkey/server/engine"
)

// adviseOfSnapshot calls advise for data that was loaded from a snapshot alone, with no AOF commands on top.
func (l *loader) adviseOfSnapshot() { l.advise(func() bool { return l.writer.kind == byValkey }) }

// advise logs upgrade warnings if this server may answer clients differently from the server that wrote the loaded
// data. isEarly reports whether a release before 0.5.0 may have written the data. The engine lock is held.
func (l *loader) advise(isEarly func() bool) {
	if !slices.ContainsFunc(l.config.Loadmodule, configs.LoadedModule.AsRedis) {
		return
	}
	for _, m := range l.config.Loadmodule {
		if m.AsRedis() && slices.Contains(l.writer.asValkey, m.Name) {
			l.warnOnce(upgrade.Finding{
				Kind: "module", Name: path.Base(m.Path), Restore: "loadmodule " + m.Name,
				Change: "The data was saved under Valkey's name of a module, which now gives the answers of Redis's",
				Detail: "to keep the earlier answers, write 'loadmodule " + m.Name + "' instead",
			})
		}
	}
	if !isEarly() {
		return
	}
	s := upgrade.Server{
		Modules: l.config.Loadmodule, Settings: l.config.Adopted, Users: l.engine.Front.Users.Lines(), MayBe030: true,
	}
	if catalog := engine.Feature[upgrade.Catalog](&l.engine.Parts); catalog != nil {
		s.Indexes = catalog.Indexes()
	}
	for _, f := range s.Findings() {
		l.warnOnce(f)
	}
}

// warnOnce logs an upgrade finding once per process, so that a replica does not repeat it at each full sync.
func (l *loader) warnOnce(f upgrade.Finding) {
	if l.advised[f] {
		return
	}
	if l.advised == nil {
		l.advised = map[upgrade.Finding]bool{}
	}
	l.advised[f] = true
	about := f.Kind + " " + f.Name
	if f.Detail != "" {
		about += ": " + f.Detail
	}
	// The logger sorts fields by name, and "restore", which an operator copies, has to come last.
	l.log.Warn().Str("about", about).Str("restore", f.Restore).Msg(f.Change)
}
