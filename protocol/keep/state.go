package keep

import "slices"

// State is a front port's copy of a session's state. The zero value is that of a session that no server has described.
type State struct {
	requests []byte
	// subscriptions is nil unless the last description was a Delta. requests then has gaps.
	subscriptions *subscriptions
}

type subscriptions struct {
	gaps  []Gap
	lists Lists
	// position is how far lists has followed the ChangeLog.
	position uint64
}

// IsKnown reports whether a server has described the session.
func (s *State) IsKnown() bool { return s.requests != nil }

// Script returns the requests that rebuild the session, on a server of any release.
func (s *State) Script() []byte {
	if s.subscriptions == nil {
		return s.requests
	}
	return Outline{s.requests, s.subscriptions.gaps}.Script(s.subscriptions.lists)
}

// ScriptAfter returns the Script that a further description would lead to, and leaves s as it is. It reports false for
// a Delta that does not continue s.
func (s *State) ScriptAfter(description []byte) (script []byte, ok bool) {
	var next State
	if s.subscriptions != nil {
		next.subscriptions = &subscriptions{position: s.subscriptions.position}
		for i, names := range s.subscriptions.lists {
			next.subscriptions.lists[i] = slices.Clone(names)
		}
	}
	if !next.follow(description) {
		return nil, false
	}
	return next.Script(), true
}

// follow takes over a server's next description. If it reports false, s is of no further use.
func (s *State) follow(description []byte) bool {
	if !isDelta(description) {
		*s = State{requests: description}
		return true
	}
	if s.subscriptions == nil {
		s.subscriptions = new(subscriptions)
	}
	own := s.subscriptions
	d, ok := ParseDelta(description)
	if !ok || !own.lists.apply(d.Log, own.position) {
		return false
	}
	if len(d.Outline.Requests) > 0 {
		s.requests, own.gaps = d.Outline.Requests, d.Outline.Gaps
	}
	own.position = d.Log.End()
	return true
}
