package sentinel

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/quorum"
	"valkey/sentinel/ledger"
	"valkey/sentinel/warning"
)

// This file describes the group and its decisions in prose for operators, naming sentinels by address rather than by
// id.

// stateOf returns the sentinel's membership state, as QUORUM STATUS shows it.
func stateOf(st quorum.Status) string {
	switch {
	case st.Halted:
		return "halted"
	case st.Removed:
		return "removed"
	case st.Voter:
		return "voter"
	case st.Formed:
		return "learner"
	case st.Pledged:
		return "pledged"
	}
	return "waiting for others"
}

// roleIn returns the sentinel's Raft role, as INFO shows it.
func roleIn(st quorum.Status) string {
	switch {
	case !st.Formed:
		return "none"
	case st.Leading:
		return "leader"
	case st.Voter:
		return "follower"
	}
	return "learner"
}

// sayGroup describes the state of the group. If the group cannot decide, the text says why and what to do.
func (s *Sentinel) sayGroup(st quorum.Status) string {
	if why := s.standing.Trouble(); why != "" {
		return why
	}
	return fmt.Sprintf("%d sentinels have a vote, %d follow without one, and %s leads", st.Voters, st.Learners,
		s.placeOf(st.Leader)) + sayVotes(st)
}

// sayVotes warns if new sentinels are denied Raft votes, or if the voters are changing or not all present.
func sayVotes(st quorum.Status) (text string) {
	if st.Unwelcome {
		text += clause("", warning.VotesWithheld.With().String())
	}
	if st.Formed && !st.Steady {
		text += clause("", warning.VotesChanging.With().String())
	}
	return text
}

// sayVersion warns about a sentinel of another version.
func sayVersion(v quorum.PeerVersion) string {
	return warning.OtherVersion.With(v.Addr, v.String()).String()
}

// clause returns lead and text as a further sentence to append to a reply, or "" if text is empty.
func clause(lead, text string) string {
	if text == "" {
		return ""
	}
	return ". " + lead + text
}

// sayMember describes a member's role in the group, for QUORUM MEMBERS.
func sayMember(m quorum.Member) string {
	text := "has no vote; gets one where the group bears more with it, or when another falls silent"
	switch {
	case m.Leaving:
		text = "leaves the group"
	case m.Leading:
		text = "has a vote, and leads"
	case m.Voter:
		text = "has a vote"
	}
	if m.Silent >= silentTold {
		text += "; " + warning.MemberSilent.With(strconv.Itoa(int(m.Silent/time.Second)), m.ID).String()
	}
	return text
}

// silentTold is how long a member must be silent before sayMember mentions it.
const silentTold = 5 * time.Second

// sentences has the HISTORY text for each kind of decision. %s stands for the proposer, and the decision's detail is
// appended.
var sentences = map[string]string{
	"open":         "%s starts watching the primary at ",
	"watch":        "%s also watches the primary at ",
	"adopt":        "%s adopts a primary that was chosen outside the group: ",
	"unwatch":      "%s removes a watcher of the primary: ",
	"forget":       "%s removes a sentinel that has left the group: ",
	"report":       "%s reports the primary down: ",
	"withdraw":     "%s reports the primary up again",
	"odown":        "enough sentinels report the primary down, counted by %s: ",
	"-odown":       "the primary is up again, counted by %s",
	"failover":     "%s starts a failover: ",
	"takeover":     "%s takes over the failover ",
	"candidate":    "%s chooses the next primary: ",
	"fallback":     "%s promotes the replica although the primary does not hand over: ",
	"promoted":     "%s confirms the new primary: ",
	"abort":        "%s aborts the failover: ",
	"end":          "%s completes the failover: ",
	"claim":        "%s claims the in-sync set: ",
	"set":          "%s issues the in-sync set ",
	"release":      "%s finds strict mode switched off after set ",
	"doubtful-set": "%s issues an in-sync set that may lack acknowledged writes: ",
	"pause":        "%s pauses automatic failover ",
	"budget":       "%s pauses automatic failover ",
	"resume":       "%s resumes automatic failover: ",
	"task":         "%s admits a task: ",
	"task-end":     "%s notes the end of a task: ",
	"backup":       "%s notes the latest backup: ",
	"archives":     "%s notes the archives that are expected: ",
	"front-ports":  "%s notes which port each shard has on the front ports: ",
	"refound":      "%s finds half of the voters or more replaced by empty sentinels or silent, and makes a new group: ",
	"remark":       "%s notes: ",
}

// plainDetails has, for each kind of decision, pairs of a stored phrase and its plainer replacement. The stored phrases
// are part of a released format, and cannot change.
var plainDetails = map[string][]string{
	"failover":  {"forced", "requested by an operator", "regardless", "requested with FORCE"},
	"candidate": {" by seize of ", ", chosen from ", " by hand-over of ", " with a hand-over, chosen from "},
}

// sentence describes a decision in prose, with addresses instead of ids.
func (s *Sentinel) sentence(d *ledger.Decision) string {
	var known []string
	for id := range s.places {
		known = append(known, id, s.placeOf(id))
	}
	form := cmp.Or(sentences[d.What], "%s: "+d.What+" ") // The kind may come from a newer version.
	detail := strings.NewReplacer(append(known, plainDetails[d.What]...)...).Replace(d.Detail)
	return strings.Replace(form, "%s", s.placeOf(d.By), 1) + detail
}

// placeOf returns a member's address, or its id if the address is no longer known.
func (s *Sentinel) placeOf(id string) string {
	if addr := s.places[id]; addr != "" {
		return addr
	}
	return id
}
