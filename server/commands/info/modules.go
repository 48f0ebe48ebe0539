package info

import (
	"fmt"
	"strings"

	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// Libraries is the engine feature that supplies the INFO sections of modules loaded from shared libraries.
type Libraries interface {
	// AppendInfo appends to b the libraries' sections that names, the arguments of INFO, select.
	AppendInfo(b []byte, names [][]byte) []byte
}

// moduleList writes a line for each module.
func moduleList(r *reading, b []byte) []byte {
	for _, m := range r.Front.Modules() {
		b = fmt.Appendf(b, "module:name=%s,ver=%d,api=1,filters=%d,usedby=[%s],using=[%s],options=[%s]\r\n", m.Name,
			m.Version, m.Filters, strings.Join(m.UsedBy, "|"), strings.Join(m.Using, "|"), strings.Join(m.Options, "|"))
	}
	return b
}

// moduleSections returns the sections of the enabled built-in modules. A module's name is an alias that selects all of
// its sections.
func moduleSections(e *engine.Parts) (all []report.Section) {
	for _, m := range e.Modules {
		if m.Info == nil {
			continue
		}
		for _, s := range m.Info(e) {
			s.Alias, s.Usage = m.Name, report.WithModules
			all = append(all, s)
		}
	}
	return all
}
