package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// condition is the word beside a fleet's name. The most urgent comes first. Unlike the field "state", on which programs
// rely, conditions also cover front ports, archives and moves.
type condition int

const (
	isDown condition = iota
	isSilent
	isRefusing
	isCutOff
	isFailingOver
	isMovingSlots
	isUnprotected
	isPaused
	isAtRisk
	isDegraded
	isArchiveAtRisk
	isWarned
	isMovingIn
	isHealthy
	// isUnknown is no trouble: a fleet may deliberately have no archive and no front port.
	isUnknown
)

// The tones are the page's colours: red, amber, blue, green and grey.
const toneBad, toneWarn, toneBusy, toneGood, toneNone = "bad", "warn", "busy", "good", "none"

var conditions = [...]struct{ word, tone string }{
	isDown: {down, toneBad}, isSilent: {notAnswering, toneBad}, isRefusing: {"not serving", toneBad},
	isCutOff: {"application cut off", toneBad}, isFailingOver: {"failing over", toneBusy},
	isMovingSlots: {"moving slots", toneBusy},
	isUnprotected: {"unprotected", toneWarn}, isPaused: {"paused", toneWarn}, isAtRisk: {"at risk", toneWarn},
	isDegraded: {"degraded", toneWarn}, isArchiveAtRisk: {"archive at risk", toneWarn}, isWarned: {"warning", toneWarn},
	isMovingIn: {"moving in", toneBusy}, isHealthy: {"healthy", toneGood}, isUnknown: {"unknown", toneNone},
}

// answer answers one of the operator's questions.
type answer struct {
	Tone string `json:"tone"`
	Text string `json:"text"`
	// Remedy is set only if no problem has it.
	Remedy string `json:"remedy,omitempty"`

	condition condition
	// clause is the answer's share of the verdict's sentence, if it has one.
	clause string
}

func (c condition) answer(clause, text string) answer {
	return answer{Tone: conditions[c].tone, Text: text, condition: c, clause: clause}
}

func (a answer) withRemedy(remedy string) answer {
	a.Remedy = remedy
	return a
}

func (a answer) isTrouble() bool { return a.condition < isHealthy }

// verdict is the first thing that the page says of a fleet or a cluster.
type verdict struct {
	Word string `json:"word"`
	Tone string `json:"tone"`
	// Rank sorts verdicts, the most urgent first.
	Rank     int    `json:"rank"`
	Sentence string `json:"sentence"`
	// Cause is the first sentence of the answer that has decided, or "" if all is well.
	Cause string `json:"cause,omitempty"`

	Service  answer `json:"service"`
	Survival answer `json:"survival"`
	Restore  answer `json:"restore"`
}

// judge returns the fleet's verdict. It needs all other fields of f.
func (f *fleet) judge() verdict {
	answers := []answer{f.service(), f.survival(), f.restore()}
	if f.Move != nil {
		answers = append(answers, f.Move.way)
	}
	return conclude(answers, f.Problems)
}

// conclude lets the most urgent answer decide. The first three are those about service, survival and restore. Any
// problem that the answers overlook still keeps the page from green.
func conclude(answers []answer, problems []problem) verdict {
	problems = unplanned(problems)
	if len(problems) > 0 && mostUrgent(answers).condition > isWarned {
		clause := plural(len(problems), "warning needs", "warnings need") + " attention"
		answers = append(answers, isWarned.answer(clause, sentence(problems[0].Summary)))
	}
	first := mostUrgent(answers)
	c := min(first.condition, isHealthy)
	v := verdict{
		Word: conditions[c].word, Tone: conditions[c].tone, Rank: int(c), Sentence: summary(answers),
		Service: answers[0], Survival: answers[1], Restore: answers[2],
	}
	if first.isTrouble() {
		cause, _, _ := strings.Cut(first.Text, ". ")
		v.Cause = strings.TrimSuffix(cause, ".") + "."
	}
	return v
}

func mostUrgent(answers []answer) answer {
	return slices.MinFunc(answers, func(a, b answer) int { return cmp.Compare(a.condition, b.condition) })
}

// summary says what is well up to the first trouble, and then only the troubles. What is unknown follows in sentences
// of its own. An outage stands alone.
func summary(answers []answer) string {
	if answers[0].isTrouble() {
		return sentence(answers[0].clause)
	}
	well, troubles, unknown := []string{answers[0].clause}, []string{}, ""
	for _, a := range answers[1:] {
		switch {
		case a.clause == "":
		case a.isTrouble():
			troubles = append(troubles, a.clause)
		case a.condition == isUnknown:
			unknown += " " + sentence(a.clause)
		case len(troubles) == 0:
			well = append(well, a.clause)
		}
	}
	if len(troubles) == 0 {
		return sentence(series(well)) + unknown
	}
	return sentence(series(well)+", but "+series(troubles)) + unknown
}

func series(clauses []string) string {
	last := len(clauses) - 1
	if last == 0 {
		return clauses[0]
	}
	return strings.Join(clauses[:last], ", ") + ", and " + clauses[last]
}

// sentence gives a clause its capital and its full stop.
func sentence(clause string) string {
	if clause != "" && 'a' <= clause[0] && clause[0] <= 'z' {
		clause = strings.ToUpper(clause[:1]) + clause[1:]
	}
	return clause + "."
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// roughly gives a duration in the largest unit of which it has two.
func roughly(seconds int64) string {
	for _, unit := range []struct {
		seconds int64
		name    string
	}{{86400, "days"}, {3600, "h"}, {60, "min"}} {
		if seconds >= 2*unit.seconds {
			return fmt.Sprintf("%d %s", (seconds+unit.seconds/2)/unit.seconds, unit.name)
		}
	}
	return fmt.Sprintf("%d s", max(seconds, 0))
}
