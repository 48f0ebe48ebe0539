package page

import (
	"slices"
	"strings"

	"valkey/sentinel/frontports"
	"valkey/sentinel/warning"
)

// problem is one kind of trouble in a fleet, with every place where it was found.
type problem struct {
	Code   string `json:"code,omitempty"`
	Blocks bool   `json:"blocks-failover,omitempty"`
	// Summary is a short title: the first clause of Findings[0].
	Summary  string   `json:"summary"`
	Findings []string `json:"findings"`
	Remedy   string   `json:"remedy,omitempty"`
}

func (p problem) is(kinds ...*warning.Kind) bool {
	return slices.ContainsFunc(kinds, func(k *warning.Kind) bool { return k.Code == p.Code })
}

// unplanned leaves out the problem that is only the normal state of a move before its cut-over.
func unplanned(all []problem) []problem {
	return slices.DeleteFunc(slices.Clone(all), func(p problem) bool { return p.is(warning.MovingIn) })
}

// problem returns the first problem of one of the given kinds, or nil.
func (f *fleet) problem(kinds ...*warning.Kind) *problem {
	if i := slices.IndexFunc(f.Problems, func(p problem) bool { return p.is(kinds...) }); i >= 0 {
		return &f.Problems[i]
	}
	return nil
}

// problems lists what is wrong with a fleet, starting with any obstacle to a failover.
func (f *fleet) problems(sentinels []record) []problem {
	list := problemList{all: []problem{}, serving: f.serving()}
	servers, obstacle := append([]server{f.Primary}, f.Replicas...), f.Obstacle
	for _, s := range servers { // Strip the servers' troubles from the obstacle, since they are listed separately below.
		obstacle = strings.ReplaceAll(obstacle, " ("+s.Trouble+")", "")
	}
	list.add("", obstacle)
	for i := range list.all {
		list.all[i].Blocks = true
	}
	list.add("", f.Record["warnings"])
	list.add("", frontports.Warnings(f.FrontPorts.all...))
	list.add("", f.Record["archive-warnings"])
	list.add("", f.Record["uncounted-sentinels"])
	for _, s := range servers {
		list.add(s.Address+" ", s.Trouble)
	}
	for _, r := range sentinels {
		list.add("sentinel "+r.address()+" ", r["link-trouble"])
	}
	return list.all
}

// serving reports whether the primary answers and, in strict mode, may take writes.
func (f *fleet) serving() bool {
	lease, strict := f.Record["sync-lease"]
	return f.Primary.Health == up && (!strict || lease == "held")
}

// problemList merges warnings that have the same code and remedy.
type problemList struct {
	all []problem
	// serving is true while the primary works. It suppresses the advice to use FAILOVER FORCE, which could lose writes
	// that the primary still holds.
	serving bool
}

func (l *problemList) add(subject, warnings string) {
	for _, w := range warning.Parse(warnings) {
		if l.serving {
			w = w.WithoutForce()
		}
		finding := subject + w.Problem
		at := slices.IndexFunc(l.all, func(p problem) bool { return p.Code == w.Code && p.Remedy == w.Remedy })
		switch {
		case at < 0:
			l.all = append(l.all, problem{
				Code: w.Code, Summary: firstClause(finding), Findings: []string{finding}, Remedy: w.Remedy,
			})
		case !slices.Contains(l.all[at].Findings, finding):
			l.all[at].Findings = append(l.all[at].Findings, finding)
		}
	}
}

func firstClause(text string) string {
	for _, end := range []string{": ", ". ", ", so "} {
		text, _, _ = strings.Cut(text, end)
	}
	return text
}
