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

// What the group is and has decided, in words: ids are for programs, and sentences name addresses.

// stateOf is a sentinel's part in the group.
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

// roleIn is a sentinel's role in the group's log, as INFO has it.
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

// sayGroup says how the group is, and what to do where it could decide nothing.
func (s *Sentinel) sayGroup(st quorum.Status) string {
	if why := s.standing.Trouble(); why != "" {
		return why
	}
	return fmt.Sprintf("%d sentinels have a vote, %d follow without one, and %s leads", st.Voters, st.Learners,
		s.placeOf(st.Leader)) + sayVotes(st)
}

// sayVotes warns if votes are withheld or changing.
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

// clause is a further sentence of a reply, or "" if there is no text.
func clause(lead, text string) string {
	if text == "" {
		return ""
	}
	return ". " + lead + text
}

// sayMember says what a member does for the group.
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

// silentTold is how long a member is not heard before that is said.
const silentTold = 5 * time.Second

// sentences say what was decided: %s is who proposed it, and the detail comes behind.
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
	"refound":      "%s finds half of the voters or more replaced by empty sentinels or silent, and makes a new group: ",
	"remark":       "%s notes: ",
}

// plainDetails pairs the stored words of a decision's detail, which are released, with what they mean.
var plainDetails = map[string][]string{
	"failover":  {"forced", "requested by an operator", "regardless", "requested with FORCE"},
	"candidate": {" by seize of ", ", chosen from ", " by hand-over of ", " with a hand-over, chosen from "},
}

// sentence says what a decision was, with addresses in the place of ids.
func (s *Sentinel) sentence(d *ledger.Decision) string {
	var known []string
	for id := range s.places {
		known = append(known, id, s.placeOf(id))
	}
	form := cmp.Or(sentences[d.What], "%s: "+d.What+" ") // a newer version may have decided it
	detail := strings.NewReplacer(append(known, plainDetails[d.What]...)...).Replace(d.Detail)
	return strings.Replace(form, "%s", s.placeOf(d.By), 1) + detail
}

// placeOf is a member's address, or its id where that is not known any more.
func (s *Sentinel) placeOf(id string) string {
	if addr := s.places[id]; addr != "" {
		return addr
	}
	return id
}
