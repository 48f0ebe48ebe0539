package page

import (
	"cmp"
	"net"
	"regexp"
	"slices"
	"strings"
	"time"

	"valkey/frontend/web"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// history is the reply of /history.
type history struct {
	TimeMs int64  `json:"time-ms"`
	Name   string `json:"name"`
	// Decisions is ordered oldest first.
	Decisions []decision `json:"decisions"`
	Failover  *timeline  `json:"last-failover,omitempty"`
}

// decision has the fields of an entry of SENTINEL HISTORY.
type decision struct {
	Index  uint64       `json:"index"`
	TimeMs int64        `json:"time-ms"`
	By     string       `json:"by"`
	Epoch  ledger.Epoch `json:"epoch"`
	What   string       `json:"what"`
	Detail string       `json:"detail"`
	Text   string       `json:"text"`

	// Code and Problem are set for a "remark", a history entry that records a warning. The warning's suggested remedy is
	// left out, since it may be outdated.
	Code    string `json:"code,omitempty"`
	Problem string `json:"problem,omitempty"`
}

// readHistory returns the history of the named primary, or nil if the name is unknown. Unless it is 0, last limits the
// number of decisions, keeping the newest. The caller must hold the sentinel's lock.
func (s site) readHistory(name string, last int) *history {
	all, known := s.Decisions(name)
	if !known {
		return nil
	}
	h := &history{TimeMs: time.Now().UnixMilli(), Name: web.Printable(name), Failover: lastFailover(all)}
	if last > 0 {
		all = all[max(len(all)-last, 0):]
	}
	h.Decisions = make([]decision, len(all))
	for i := range all {
		d := &all[i]
		h.Decisions[i] = decision{
			Index: d.Index, TimeMs: d.At.UnixMilli(), By: d.By, Epoch: d.Epoch, What: d.What,
			Detail: web.Printable(d.Detail), Text: web.Printable(s.Sentence(d)),
		}
		if d.What == "remark" {
			h.Decisions[i].describeWarning(h.Name)
		}
	}
	return h
}

func (d *decision) describeWarning(name string) {
	if parts := warning.Parse(d.Detail); len(parts) > 0 {
		d.Code, d.Problem = parts[0].Code, withoutLabels(parts[0].Problem, name)
	}
}

// A warning names an instance as events do, since it also goes to the log.
var (
	primaryLabel = regexp.MustCompile(`\bmaster (\S+) (\S+) (\d+)\b`)
	otherLabel   = regexp.MustCompile(`\b(slave|sentinel) \S+ (\S+) (\d+) @ \S+ \S+ \d+\b`)
)

// withoutLabels replaces those labels by a role and an address. name is the primary's.
func withoutLabels(text, name string) string {
	text = otherLabel.ReplaceAllStringFunc(text, func(label string) string {
		m := otherLabel.FindStringSubmatch(label)
		return "the " + strings.Replace(m[1], "slave", "replica", 1) + " " + net.JoinHostPort(m[2], m[3])
	})
	return primaryLabel.ReplaceAllStringFunc(text, func(label string) string {
		if m := primaryLabel.FindStringSubmatch(label); m[1] == name {
			return "the primary " + net.JoinHostPort(m[2], m[3])
		}
		return label
	})
}

// timeline is one failover, from the first report that led to it.
type timeline struct {
	Epoch   ledger.Epoch `json:"epoch"`
	StartMs int64        `json:"time-ms"`
	// Outcome is "running", "completed" or "aborted".
	Outcome string `json:"outcome"`
	Phase   string `json:"phase,omitempty"`
	Steps   []step `json:"steps"`
}

// step is one log entry of a failover. The time since the previous step counts toward its Phase.
type step struct {
	What   string `json:"what"`
	By     string `json:"by"`
	Detail string `json:"detail"`
	// AfterMs is the time since the first step.
	AfterMs int64  `json:"after-ms"`
	Phase   string `json:"phase"`
}

// phases lists the phases of a failover in order: the sentinels agree that the primary is down, choose a replica,
// promote it, and repoint the other replicas.
var phases = []string{"agree", "choose", "promote", "repoint"}

// phaseAfter maps a kind of log entry to the phase that it begins.
var phaseAfter = map[string]string{"failover": phases[1], "candidate": phases[2], "promoted": phases[3]}

// outcomes maps the kinds of log entry that end a failover to the timeline's Outcome.
var outcomes = map[string]string{"end": "completed", "abort": "aborted"}

// lastFailover finds the latest failover in a history, nil if it has none.
func lastFailover(all []ledger.Decision) *timeline {
	// Index 0 marks a local entry, which is not in the log.
	all = slices.DeleteFunc(slices.Clone(all), func(d ledger.Decision) bool { return d.Index == 0 })
	// Sort by log index, because the entries' times come from the clocks of different sentinels.
	slices.SortStableFunc(all, func(a, b ledger.Decision) int { return cmp.Compare(a.Index, b.Index) })
	start := len(all) - 1
	for start >= 0 && all[start].What != "failover" {
		start--
	}
	if start < 0 {
		return nil
	}
	t := &timeline{Epoch: all[start].Epoch, Outcome: "running", Phase: phases[0]}
	for _, d := range evidence(all[:start]) {
		t.add(d)
	}
	for _, d := range all[start:] {
		if phaseAfter[d.What] != "" || outcomes[d.What] != "" || d.What == "takeover" || d.What == "fallback" {
			t.add(d)
		}
	}
	return t
}

// evidence returns the "odown" entry that is still in force after the last of the given decisions, preceded by the
// reports that led to it. It returns nil if there is none.
func evidence(all []ledger.Decision) []ledger.Decision {
	var reports, agreed []ledger.Decision
	for _, d := range all {
		switch d.What {
		case "report", "withdraw":
			reports = slices.DeleteFunc(reports, func(r ledger.Decision) bool { return r.By == d.By })
			if d.What == "report" {
				reports = append(reports, d)
			}
		case "odown":
			agreed = append(slices.Clone(reports), d)
		case "-odown":
			agreed = nil
		case "promoted", "adopt", "open":
			reports, agreed = nil, nil
		}
	}
	return agreed
}

func (t *timeline) add(d ledger.Decision) {
	s := step{What: d.What, By: d.By, Detail: web.Printable(d.Detail), Phase: t.Phase}
	if len(t.Steps) == 0 {
		t.StartMs = d.At.UnixMilli()
	} else {
		// Different sentinels' clocks must not make time run backwards.
		s.AfterMs = max(d.At.UnixMilli()-t.StartMs, t.Steps[len(t.Steps)-1].AfterMs)
	}
	t.Steps = append(t.Steps, s)
	if next := phaseAfter[d.What]; next != "" {
		t.Phase = next
	} else if outcome := outcomes[d.What]; outcome != "" {
		t.Outcome, t.Phase = outcome, ""
	}
}

// spent returns the time spent in phase, up to the last step.
func (t *timeline) spent(phase string) (d time.Duration) {
	for i, s := range t.Steps[1:] {
		if s.Phase == phase {
			d += time.Duration(s.AfterMs-t.Steps[i].AfterMs) * time.Millisecond
		}
	}
	return d
}
