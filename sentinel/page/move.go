package page

import (
	"fmt"
	"strings"

	"valkey/sentinel/warning"
)

// move describes the old server of a move, and the way in or back.
type move struct {
	OldServer string `json:"old-server"`
	Tone      string `json:"tone"`
	Text      string `json:"text"`
	// Next is what the operator can do.
	Next string `json:"next"`
	// Codes are those of the problems that the page shows here, or that Text and Next replace.
	Codes []string `json:"codes"`

	// way is the move's share of the verdict. A way back that is closed is no trouble, since each move ends so.
	way answer
}

const mayBeClosed = "The way back may be closed. "

func (f *fleet) followsOld() bool { return f.Record["move-state"] == "following" }

// move returns nil for a fleet without an old server. The lack of a warning does not show that a rehearsal has taken
// place, so no way is ever called tested.
func (f *fleet) move() *move {
	if f.Record["move-from"] == "" {
		return nil
	}
	m, way, task := f.wayBack(), "back", "go-back"
	if f.followsOld() {
		m, way, task = f.wayIn(), "in", "cut-over"
	}
	// A failed rehearsal says more than that the old server does not answer.
	mayBeOpen := m.way.clause == "" || f.Record["move-old-server"] == "unknown"
	if f.problem(warning.MoveRehearsal) != nil && m.Tone != toneBad && mayBeOpen {
		clause := "the way " + way + " is not open"
		m.Text = sentence(clause) + " " + strings.TrimPrefix(m.Text, mayBeClosed)
		m.Tone, m.way = toneWarn, isWarned.answer(clause, "A rehearsal has failed.")
		m.Next = "Apply the remedy, and then run " + task + " --dry-run."
	}
	m.OldServer = f.Record["move-from"]
	m.Codes = []string{
		warning.MovingIn.Code, warning.MoveRehearsal.Code, warning.OldServerWrites.Code, warning.OldSentinels.Code,
	}
	return &m
}

func (f *fleet) wayIn() move {
	m := move{
		Tone: toneBusy, Text: "The old server is still the primary.", way: isHealthy.answer("", ""),
		Next: "Once all applications use front ports, run cut-over --dry-run, and then cut-over.",
	}
	switch {
	case f.Primary.Health != up:
		m.Tone, m.Text = toneBad, "The old server is still the primary, and does not answer."
		m.Next = "If the old side has another primary, or sentinels to choose one, the fleet has to follow that. Otherwise " +
			"bring the old server back, or keep it down and run cut-over --dead, which may lose its last writes."
	case !f.allFollow():
		m.Tone, m.Text = toneWarn, m.Text+" "+f.followers()
		m.Next = "Have all servers follow before the cut-over. Their logs say what keeps them."
	case len(unplanned(f.Problems)) == 0: // A warning may know better than the links whom the servers follow.
		m.Text += " " + f.followers()
	}
	return m
}

func (f *fleet) allFollow() bool { return len(f.Replicas) > 0 && f.replicasUp() == len(f.Replicas) }

func (f *fleet) followers() string {
	if len(f.Replicas) == 0 {
		return "No server of the fleet is known to follow."
	}
	return fmt.Sprintf("Servers of the fleet that follow: %d of %d.", f.replicasUp(), len(f.Replicas))
}

func (f *fleet) wayBack() move {
	const orEnd = " If you no longer need the way back, end the move."
	switch f.Record["move-old-server"] {
	case "linked":
		return move{
			Tone: toneGood, Text: "The old server follows the fleet, as the way back requires.", way: isHealthy.answer("", ""),
			Next: "go-back --dry-run tests the way back, and go-back takes it." + orEnd,
		}
	case "unlinked":
		return move{
			Tone: toneWarn, Text: "The way back is closed. The old server does not follow the fleet, so its data is old.",
			Next: "Its log says why; Redis 7.0 and older cannot follow." + orEnd,
			way:  isUnknown.answer("the way back is closed", ""),
		}
	case "writable":
		return move{
			Tone: toneWarn, Text: "The old server is a second primary. Going back would discard its writes.",
			Next: "Find the applications that still use it.",
			way:  isWarned.answer("the old server is a second primary", "Its writes do not reach the fleet."),
		}
	}
	return move{
		Tone: toneWarn,
		Text: mayBeClosed + "The old server does not answer, or refuses the sentinels' password.",
		Next: "Start it, or check its password and the network." + orEnd,
		way:  isUnknown.answer("the way back may be closed", ""),
	}
}

// survivalOfOld answers for a fleet that follows its old server. The sentinels know nothing of what protects that.
func (f *fleet) survivalOfOld() answer {
	const clause = "the fleet gives no protection until the cut-over"
	const text = "The fleet never replaces the old server by itself. Only the old server's own sentinels, if any, do."
	if !f.allFollow() && f.Primary.Health == up {
		return isDegraded.answer("the fleet neither protects the old server nor follows it in full", f.followers()+" "+text)
	}
	return isMovingIn.answer(clause, text)
}
