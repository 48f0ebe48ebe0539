package info

import (
	"fmt"

	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// moduleList writes a line for each module. None can fail on a replica that loads, or on a slot that moves.
func moduleList(r *reading, b []byte) []byte {
	for _, m := range r.Front.Listed {
		b = fmt.Appendf(b, "module:name=%s,ver=%d,api=1,filters=0,usedby=[],using=[],"+
			"options=[handle-repl-async-load|handle-atomic-slot-migration]\r\n", m.Name, m.Version)
	}
	return b
}

// moduleSections returns the sections of the modules that are on. A module's name asks for all of its own.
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
