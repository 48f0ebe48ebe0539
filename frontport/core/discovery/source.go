package discovery

import (
	"slices"
	"strings"
	"time"

	"valkey/protocol/checkin"
	"valkey/protocol/shardlist"
)

// source is an address at which a sentinel is asked.
type source struct {
	Address
	view view
	// roster came with view, at toldAt. It is empty for a stock or older sentinel.
	roster checkin.Roster
	toldAt time.Duration
	// shards came with view too, or is nil.
	shards *shardlist.Ports
	// answersSince is when the current row of answers began.
	answersSince time.Duration
	// hasFailed is set once an attempt to ask here has failed.
	hasFailed bool
	// hasLeft is set once the fleet has given this address up.
	hasLeft bool
	// hadMember is set once a member has answered here.
	hadMember bool
	// isShunned is set while the address is not asked; see group.shuns.
	isShunned bool
	// resolved are the ip:ports of its host name, or nil.
	resolved []string
}

// unasked is the trouble of a source until its first answer or failure.
const unasked = "has not answered yet"

func (s *source) answers() bool   { return s.view.trouble == "" }
func (s *source) wasHeard() bool  { return s.view.primary != "" }
func (s *source) isUnasked() bool { return s.view.trouble == unasked }

// deniesLogin reports whether the last attempt has failed on the password or on a certificate.
func (s *source) deniesLogin() bool {
	why := s.view.trouble
	return strings.HasPrefix(why, "WRONGPASS") || strings.HasPrefix(why, "NOAUTH") ||
		strings.Contains(why, "tls: ") && strings.Contains(why, "certificate")
}

func (s *source) agreesWith(other *source) bool {
	return s.answers() && other.answers() && s.view.primary == other.view.primary
}

func (s *source) leadsTo(m checkin.Member) bool {
	return s.roster.Self == m.ID || s.roster.Self == "" && s.String() == m.Address
}

func (s *source) sharesServer(fleet *checkin.Fleet) bool {
	isOfFleet := func(server string) bool { return slices.Contains(fleet.Servers, server) }
	return isOfFleet(s.view.primary) || slices.ContainsFunc(s.roster.Servers, isOfFleet)
}

// sharesMember compares addresses too, since a copy of the fleet has the same ids.
func (s *source) sharesMember(fleet *checkin.Fleet) bool {
	return slices.ContainsFunc(s.roster.Members, func(m checkin.Member) bool { return slices.Contains(fleet.Members, m) })
}

func count(sources []*source, matches func(*source) bool) (n int) {
	for _, s := range sources {
		if matches(s) {
			n++
		}
	}
	return n
}
