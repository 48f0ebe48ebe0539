package web

import (
	"cmp"
	"maps"
	"strconv"
	"strings"
)

// AddInfo adds the series for a reply of INFO. Every numeric field becomes a series, so a new field or section needs no
// change here. A series has its field's name, unless redis_exporter uses another.
func (m *Metrics) AddInfo(info string) {
	fields := maps.Collect(InfoFields(info))
	for name, value := range InfoFields(info) {
		if !m.addList(name, value) {
			m.addField(name, value, fields)
		}
	}
	// redis_exporter gets these two settings from CONFIG GET, and exports them too.
	for _, directive := range []string{"maxclients", "maxmemory"} {
		if n, ok := number(fields[directive]); ok {
			m.Gauge("config_"+directive, "The directive "+directive+".", n)
		}
	}
	m.addIdentity(fields)
	m.addReplication(info, fields)
}

// states maps the values of *_status and *_state fields to 1 for working and 0 for failing.
var states = map[string]float64{"ok": 1, "up": 1, "err": 0, "fail": 0, "down": 0}

// addField adds a field that has a single value.
func (m *Metrics) addField(field, value string, fields map[string]string) {
	n, ok := number(value)
	if strings.HasSuffix(field, "_status") || strings.HasSuffix(field, "_state") {
		n, ok = states[value]
	}
	if !ok || isLeftOut(field) {
		return
	}
	var labels []string
	if aboutPrimary[field] {
		labels = []string{"master_host", fields["master_host"], "master_port", fields["master_port"]}
	}
	m.addUntyped(cmp.Or(exporterNames[field], field), "The field "+field+" of INFO.", n, labels...)
}

// addUntyped adds a series as a counter if its name ends in _total, and otherwise as untyped, since INFO does not say
// which fields are counters.
func (m *Metrics) addUntyped(name, help string, value float64, labels ...string) {
	kind := "untyped"
	if strings.HasSuffix(name, "_total") {
		kind = "counter"
	}
	m.add(name, kind, help, value, labels)
}

// number reads a decimal number, which may be followed by a percent sign.
func number(value string) (float64, bool) {
	value = strings.TrimSuffix(value, "%")
	n, err := strconv.ParseFloat(value, 64)
	return n, err == nil && strings.Trim(value, "-.0123456789") == ""
}

// isLeftOut reports whether a field gets no series, because it only looks like a measurement, or is not a valid series
// name.
func isLeftOut(field string) bool {
	wellFormed := strings.Trim(field, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == ""
	return !wellFormed || leftOut[field] || strings.HasSuffix(field, "_serial")
}

// column maps one attribute of a list-valued INFO field to a series.
type column struct {
	attribute, name, help string
	// perUnit is the divisor that converts the attribute to the series' unit.
	perUnit float64
}

var (
	commandColumns = []column{
		{"calls", "commands_total", "Calls of a command.", 1},
		{"usec", "commands_duration_seconds_total", "Time spent executing a command.", 1e6},
		{"rejected_calls", "commands_rejected_calls_total", "Calls refused before they ran.", 1},
		{"failed_calls", "commands_failed_calls_total", "Calls that ran and failed.", 1},
	}
	errorColumns    = []column{{"count", "errors_total", "Error replies by code.", 1}}
	databaseColumns = []column{
		{"keys", "db_keys", "Keys in a database.", 1},
		{"expires", "db_keys_expiring", "Keys that have a deadline.", 1},
		{"avg_ttl", "db_avg_ttl_seconds", "Estimated mean time to live of those keys.", 1e3},
		{"keys_with_volatile_items", "db_keys_with_expiring_items", "Keys with fields that have a deadline.", 1},
	}
)

// addList adds the series for a field whose name contains a label and whose value is a list, such as cmdstat_get. It
// returns false for any other field.
func (m *Metrics) addList(field, value string) bool {
	add := func(columns []column, labels ...string) {
		attributes := Attributes(value)
		for _, c := range columns {
			if n, ok := number(attributes[c.attribute]); ok {
				m.addUntyped(c.name, c.help, n/c.perUnit, labels...)
			}
		}
	}
	if command, ok := strings.CutPrefix(field, "cmdstat_"); ok {
		add(commandColumns, "cmd", command)
	} else if code, ok := strings.CutPrefix(field, "errorstat_"); ok {
		add(errorColumns, "err", code)
	} else if command, ok := strings.CutPrefix(field, "latency_percentiles_usec_"); ok {
		m.addPercentiles(command, value)
	} else if isNumbered(field, "db") {
		add(databaseColumns, "db", field)
	} else {
		return false
	}
	return true
}

func (m *Metrics) addPercentiles(command, value string) {
	for percentile, text := range Attributes(value) {
		if us, ok := number(text); ok {
			m.addUntyped("latency_percentiles_usec", "Percentiles of a command's duration since the statistics were reset.",
				us, "cmd", command, "quantile", strings.TrimPrefix(percentile, "p"))
		}
	}
}

// addIdentity adds the series that say what the process is.
func (m *Metrics) addIdentity(fields map[string]string) {
	m.Gauge("up", "Always 1: the process has answered.", 1)
	labels := []string{"redis_mode", cmp.Or(fields["server_mode"], fields["redis_mode"])}
	for _, name := range identityFields {
		if value := fields[name]; value != "" {
			labels = append(labels, name, value)
		}
	}
	m.Gauge("instance_info", "Always 1; the labels describe the process.", 1, labels...)
}

// addReplication adds the series about replicas and the in-sync set.
func (m *Metrics) addReplication(info string, fields map[string]string) {
	for _, r := range Replicas(info) {
		labels := []string{"slave_ip", r.Host, "slave_port", r.Port, "slave_state", r.State}
		m.Gauge("connected_slave_offset_bytes", "Offset that a replica has acknowledged.", float64(r.Offset), labels...)
		m.Gauge("connected_slave_lag_bytes", "Bytes that a replica has not acknowledged.", float64(r.LagBytes), labels...)
		m.Gauge("connected_slave_lag_seconds", "Time since a replica's last acknowledgement.", float64(r.AckAgeSeconds),
			labels...)
	}
	if fields["sync_state"] == "" {
		return
	}
	for member := range strings.FieldsFuncSeq(fields["sync_members"], func(r rune) bool { return r == ',' }) {
		m.Gauge("sync_member", "Always 1: the address is in the in-sync set.", 1, "member", member)
	}
	if ms, ok := number(fields["sync_lease_ms"]); ok && fields["role"] == "master" {
		m.Gauge("sync_lease_seconds", "What is left of a strict primary's lease; at 0 it serves no data.", ms/1e3)
	}
}
