package configs

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"valkey/frontend/timers"
)

//go:generate go test -count=1 -run ^TestSample -update .

const (
	referencePath = "../docs/reference/configuration.md"
	referenceMark = "<!-- The rest of this page is generated from the declarations: go generate ./configs -->\n"
	referenceHead = "| directive | default | values | changed by | meaning |\n|---|---|---|---|---|\n"
)

// TestSampleReference keeps the manual's reference equal to the tables, from which the sample files come too.
func TestSampleReference(t *testing.T) {
	page, err := os.ReadFile(referencePath)
	if err != nil {
		t.Fatal(err)
	}
	introduction, _, found := strings.Cut(string(page), referenceMark)
	if !found {
		t.Fatalf("%s lacks the line %q", referencePath, referenceMark)
	}
	want := introduction + referenceMark + sentinelReference(t) + serverReference(t)
	if *update {
		if err := os.WriteFile(referencePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("docs/reference/configuration.md is not current; run: go generate ./configs")
	}
}

// referenceRow is what the manual says about one directive.
type referenceRow struct {
	name, alias  string
	own          bool
	defaultValue string
	values       string
	changedBy    string
	meaning      string
}

func (r referenceRow) String() string {
	name := "`" + r.name + "`"
	if r.own {
		name += " †"
	}
	meaning := strings.NewReplacer("|", `\|`, "<", "&lt;", "*", `\*`).Replace(r.meaning)
	if r.alias != "" {
		meaning += " Also named `" + r.alias + "`."
	}
	defaultValue := "–"
	if r.defaultValue != "" {
		defaultValue = "`" + r.defaultValue + "`"
	}
	return "| " + strings.Join([]string{name, defaultValue, r.values, r.changedBy, meaning}, " | ") + " |\n"
}

func serverReference(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("\n## Server\n")
	title := ""
	for _, d := range Directives() {
		if d.Topic != title {
			title = d.Topic
			b.WriteString("\n### " + title + "\n\n" + referenceHead)
		}
		row := referenceRow{
			name: d.Name, alias: d.Alias, own: d.Has(Own), defaultValue: d.Default(),
			values: valuesOf(t, d.kind), changedBy: "CONFIG SET", meaning: d.Doc,
		}
		if _, isText := d.kind.(text); isText && row.defaultValue != "" {
			row.defaultValue = quote(row.defaultValue)
		}
		if _, isFolder := d.kind.(folder); isFolder {
			row.defaultValue = "./" // Loading replaces the table's default by the working directory.
		}
		switch {
		case d.Has(Immutable):
			row.changedBy = "restart"
		case d.Has(Protected):
			row.changedBy += ", protected"
		}
		switch {
		case d.Inert != "":
			row.meaning += " No effect here: " + d.Inert + "."
		case d.Pending != "":
			row.meaning += " No effect here: " + d.Pending + " is not supported."
		}
		b.WriteString(row.String())
	}
	return b.String()
}

func sentinelReference(t *testing.T) string {
	t.Helper()
	var perPrimary, global, state strings.Builder
	for _, d := range SentinelDirectives() {
		row := referenceRow{
			name: d.key(), alias: d.Alias, own: d.Own, defaultValue: sentinelDefault(d),
			values: valuesOf(t, d.kind), changedBy: sentinelChangedBy(d), meaning: d.Doc,
		}
		section := &global
		if d.phase != phaseGlobal {
			row.name += " <name>"
			section = &perPrimary
		}
		if d.State {
			section = &state
		}
		section.WriteString(row.String())
	}
	return "\n## Sentinel\n\n### For each primary\n\n" + referenceHead + perPrimary.String() +
		"\n### For the whole sentinel\n\n" + referenceHead + global.String() +
		"\n### Saved state\n\n" + referenceHead + state.String()
}

func sentinelDefault(d *SentinelDirective) string {
	n, isNumber := d.kind.(number)
	computed := isNumber && n.def < n.min
	watched := NewMonitoredPrimary("", HostPort{}, 1)
	lines := d.kind.lines(d.field(NewSentinel(), &watched))
	if computed || d.phase == phaseMonitor || len(lines) == 0 {
		return ""
	}
	return lines[0].text
}

// sentinelChangedBy says how d can be changed on a running sentinel, for the manual. A test in testenv/compat verifies
// that.
func sentinelChangedBy(d *SentinelDirective) string {
	mutableInValkey := []string{
		"resolve-hostnames", "announce-hostnames", "announce-ip", "announce-port", "sentinel-user", "sentinel-pass",
	}
	switch {
	case d.State:
		return "the sentinel"
	case d.phase == phaseMonitor:
		return "SENTINEL MONITOR"
	case d.phase == phasePrimary:
		return "SENTINEL SET"
	case d.mutable || slices.Contains(mutableInValkey, d.Name):
		return "SENTINEL CONFIG SET"
	}
	return "restart"
}

// valueForms describes, for the manual, the values of directives that take neither a number nor a choice. It is keyed
// by the name of the Go type that parses the value.
var valueForms = map[string]string{
	"addresses":    "addresses",
	"budget":       "failovers and seconds",
	"databaseList": "`all`, or database numbers",
	"epoch":        "0 or more",
	"events":       "letters of event classes",
	"folder":       "a path",
	"fraction":     "a decimal number",
	"identity":     "40 hex digits",
	"instance":     "host and port",
	"instances":    "host and port",
	"monitored":    "host, port and quorum",
	"oomScores":    "three numbers",
	"outputLimits": "class, hard limit, soft limit and seconds",
	"peers":        "host, port and id",
	"percentiles":  "numbers from 0 to 100",
	"primary":      "host and port, or `no one`",
	"renames":      "old and new name",
	"savePoints":   "pairs of seconds and changes",
	"subnets":      "addresses and CIDR ranges",
	"text":         "text",
	"wideMemory":   "a size",
	"yesno":        "yes, no",
}

func valuesOf(t *testing.T, k lineKind) string {
	t.Helper()
	values := valueForms[strings.TrimPrefix(fmt.Sprintf("%T", k), "configs.")]
	switch k := k.(type) {
	case number:
		values = numberValues(k)
	case recoveryTime:
		values = "0, or " + span(timers.RecoverWithinMin.Milliseconds(), timers.RecoverWithinMax.Milliseconds())
	case millis:
		values = span(k.low, math.MaxInt64)
	case kind:
		d := domainOf(k)
		values = cmp.Or(values, strings.Join(d.Values, ", "), strings.Join(d.Range, " to "))
	}
	if values == "" {
		t.Errorf("the manual cannot describe the values of %T: add it to valueForms", k)
	}
	return values
}

func numberValues(k number) string {
	switch k.unit {
	case octal:
		return fmt.Sprintf("octal, %o to %o", k.min, k.max)
	case memoryPercent:
		return fmt.Sprintf("a size, or up to %d%%", -k.min)
	case memory, memorySigned, plainOrMemory:
		return "a size, " + span(k.min, k.max)
	default:
		return span(k.min, k.max)
	}
}

func span(least, greatest int64) string {
	if greatest == math.MaxInt64 {
		return strconv.FormatInt(least, 10) + " or more"
	}
	return fmt.Sprintf("%d to %d", least, greatest)
}
