package monitor

import (
	"slices"
	"time"

	"valkey/sentinel/monitor/env"
)

// Members announce themselves every second.
const (
	// silentAfter is how long a member may send nothing and still count.
	silentAfter = 3 * time.Second
	// overdueAfter is the silence after which a member may have stopped, so that its links are not to blame.
	overdueAfter = 3 * time.Second / 2
)

// Standing reports this sentinel's status in its group; see [env.Standing].
type Standing env.Standing

// Trouble returns why the group could decide nothing now, with the remedy; "" if it could.
func (s Standing) Trouble() string { return env.Standing(s).Obstacle().String() }

// Member is a member of the group, as this sentinel hears it.
type Member struct {
	ID    string
	Voter bool
	// Silent is the time since the member was last heard.
	Silent time.Duration
	// Unheard has the ids of the members that this one does not hear directly.
	Unheard []string
}

// SetMembers records the group's members and the links between them. A sentinel that has lost its
// log is listed twice until its former identity has left.
func (s *Standing) SetMembers(members []Member) {
	isHeard := func(id string, within time.Duration) bool {
		return slices.ContainsFunc(members, func(m Member) bool { return m.ID == id && m.Silent < within })
	}
	for _, m := range members {
		s.Members = append(s.Members, m.ID)
		if !m.Voter {
			s.Learners = append(s.Learners, m.ID)
		}
		if !isHeard(m.ID, silentAfter) {
			s.Silent = append(s.Silent, m.ID)
		}
		for _, id := range m.Unheard {
			if id != m.ID && isHeard(id, overdueAfter) && isHeard(m.ID, overdueAfter) {
				s.Gaps = append(s.Gaps, env.Gap{From: id, To: m.ID})
			}
		}
	}
}
