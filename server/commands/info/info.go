package info

import (
	"slices"
	"strings"
	"sync"

	"valkey/frontend/session"
	"valkey/frontend/session/report"
	"valkey/server/engine"
)

// Info reports on the state of the server.
var Info = engine.Command{
	Spec: session.InfoSpec,
	Run: func(c *engine.Call) error {
		w := writers.Get().(*writer)
		defer w.release()
		w.reading = reading{Parts: c.Server, common: report.Read(&c.Server.Front)}
		w.forSentinel = c.Client.SentinelID() != ""
		w.formerNames = w.forSentinel || report.Names(c.Argv[1:], "everything")
		c.Reply.VerbatimBytes("txt", w.write(c.Argv[1:]))
		return nil
	},
}

// Text returns the reply that INFO would give with the section names as arguments.
func Text(e *engine.Parts, names [][]byte) string {
	w := writers.Get().(*writer)
	defer w.release()
	w.reading = reading{Parts: e, common: report.Read(&e.Front)}
	return string(w.write(names))
}

// writer builds an INFO reply. It holds the server state to report (a reading), the sections that format that state,
// and a reusable buffer for the text.
type writer struct {
	reading
	sections []report.Section
	text     []byte
}

// writers pools writers, because building the list of sections costs more than writing a short report.
var writers = sync.Pool{New: func() any { return newWriter() }}

func newWriter() *writer {
	w := new(writer)
	w.sections = sections(&w.reading)
	return w
}

func (w *writer) release() {
	w.reading = reading{}
	writers.Put(w)
}

// write returns the text of the sections that names selects. The text is valid until the next call.
func (w *writer) write(names [][]byte) []byte {
	w.text = report.Append(w.text[:0], w.sections, names)
	if slices.ContainsFunc(names, w.mayNameModule) {
		w.text = report.Append(w.text, moduleSections(w.Parts), names)
		if libraries := engine.Feature[Libraries](w.Parts); libraries != nil {
			w.text = libraries.AppendInfo(w.text, names)
		}
	}
	return w.text
}

// mayNameModule reports whether an argument of INFO can ask for more than the server's own sections.
func (w *writer) mayNameModule(name []byte) bool {
	arg := [][]byte{name}
	return !report.Names(arg, "default", "all") &&
		!slices.ContainsFunc(w.sections, func(s report.Section) bool { return report.Names(arg, s.Name) })
}

func sections(r *reading) []report.Section {
	of := func(fields ...field) func([]byte) []byte {
		return func(b []byte) []byte { return report.Rows(b, fields, r) }
	}
	rows := func(write func(*reading, []byte) []byte) func([]byte) []byte {
		return func(b []byte) []byte { return write(r, b) }
	}
	return []report.Section{
		r.common.Server(),
		{Name: "tls", Title: "TLS", Usage: report.InAll, Rows: of(tlsFields...)},
		after(r.readClients, r.common.Clients()),
		after(r.readMemory, report.Section{Name: "memory", Title: "Memory", Rows: of(memoryFields...)}),
		after(r.readSaving, report.Section{Name: "persistence", Title: "Persistence", Rows: of(persistenceFields...)}),
		after(r.readStatistics, r.common.Statistics()),
		after(r.readReplication, report.Section{Name: "replication", Title: "Replication", Rows: rows(replication)}),
		r.common.CPU(),
		{Name: "module_list", Alias: "modules", Title: "Modules", Rows: rows(moduleList)},
		{Name: "commandstats", Title: "Commandstats", Usage: report.InAll, Rows: rows(commandStats)},
		{Name: "errorstats", Title: "Errorstats", Rows: rows(errorStats)},
		{Name: "latencystats", Title: "Latencystats", Usage: report.InAll, Rows: rows(latencyStats)},
		{Name: "cluster", Title: "Cluster", Rows: rows(cluster)},
		{Name: "cluster_info", Title: "Cluster Info", Usage: report.InAll, Rows: rows(clusterInfo)},
		{Name: "scriptingengines", Title: "Scripting Engines", Usage: report.InAll, Rows: of(scriptingFields...)},
		{Name: "hotkeys", Title: "Hotkeys", Usage: report.InAll, Rows: of(hotKeysFields...)},
		{Name: "keyspace", Title: "Keyspace", Rows: rows(keyspace)},
		after(r.readSaving, report.Section{Name: "debug", Title: "Debug", Usage: report.ByName, Rows: of(debugFields...)}),
	}
}

// after returns s changed to call read before it writes its rows, so that a section's data is gathered only on demand.
func after(read func(), s report.Section) report.Section {
	rows := s.Rows
	s.Rows = func(b []byte) []byte {
		read()
		return rows(b)
	}
	return s
}

// safe replaces the characters that would break the format of an INFO line.
var safe = strings.NewReplacer("#", "_", ":", "_", "\n", "_", "\r", "_")

// SafeName returns name with the characters that an INFO field name cannot contain replaced by underscores.
func SafeName(name string) string { return safe.Replace(name) }
