package web

import (
	"bytes"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/VictoriaMetrics/metrics"
)

// prefix begins the name of every series. It matches redis_exporter's, so that dashboards and alert rules made for that
// exporter keep working.
const prefix = "redis_"

// Metrics collects the series of one scrape. The zero value is empty.
type Metrics struct{ families map[string]*family }

// family holds all series with one metric name.
type family struct {
	help, kind string
	series     *metrics.Set
}

// Gauge adds a gauge. name excludes the prefix. labels alternates names and values; a value may be any bytes.
func (m *Metrics) Gauge(name, help string, value float64, labels ...string) {
	m.add(name, "gauge", help, value, labels)
}

// Counter adds a series that only grows.
func (m *Metrics) Counter(name, help string, value float64, labels ...string) {
	m.add(name, "counter", help, value, labels)
}

// Flag adds a gauge that is 1 or 0.
func (m *Metrics) Flag(name, help string, on bool, labels ...string) {
	value := 0.0
	if on {
		value = 1
	}
	m.Gauge(name, help, value, labels...)
}

// add adds a series, or replaces the one with the same labels: Prometheus refuses a scrape that has a series twice.
func (m *Metrics) add(name, kind, help string, value float64, labels []string) {
	name = prefix + name
	f := m.families[name]
	if f == nil {
		if m.families == nil {
			m.families = map[string]*family{}
		}
		f = &family{help: help, kind: kind, series: metrics.NewSet()}
		m.families[name] = f
	}
	f.series.GetOrCreateGauge(name+labelList(labels), nil).Set(value)
}

var labelEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

func labelList(labels []string) string {
	if len(labels) == 0 {
		return ""
	}
	pairs := make([]string, 0, len(labels)/2)
	for pair := range slices.Chunk(labels, 2) {
		pairs = append(pairs, pair[0]+`="`+labelEscapes.Replace(Printable(pair[1]))+`"`)
	}
	return "{" + strings.Join(pairs, ",") + "}"
}

// Reply returns the scrape in Prometheus' text format. The metrics library keeps no help text, so the HELP and TYPE
// lines are written here.
func (m *Metrics) Reply() Reply {
	var b bytes.Buffer
	for _, name := range slices.Sorted(maps.Keys(m.families)) {
		f := m.families[name]
		b.WriteString("# HELP " + name + " " + f.help + "\n# TYPE " + name + " " + f.kind + "\n")
		f.series.WritePrometheus(&b)
	}
	return Reply{http.StatusOK, "text/plain; version=0.0.4; charset=utf-8", b.Bytes()}
}
