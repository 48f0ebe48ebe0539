package paths

// Flow judges a connection to the primary that has no pings, since none can be added to a client's bytes. A firewall
// has forgotten it if TCP repeats a packet in vain while new connections succeed. The zero value is a healthy one.
type Flow struct {
	isSuspect bool
	// seen is the tally at the last look.
	seen Tally
	// repetitions is TCP's count as of the first new connection that has succeeded since the last that has failed.
	repetitions int
	isInOutage  bool
}

// IsSuspect reports whether the connection got no acknowledgement at the last look.
func (f *Flow) IsSuspect() bool { return f.isSuspect }

// IsInOutage reports whether new connections fail too.
func (f *Flow) IsInOutage() bool { return f.isInOutage }

// HasPath reports whether a new connection has succeeded in this silence, and none has failed since.
func (f *Flow) HasPath() bool { return f.repetitions != 0 }

// Judge is due a few times a second while the connection gets no acknowledgement, and the primary is then to be kept in
// doubt. repetitions is how often in a row TCP has repeated a packet.
func (f *Flow) Judge(tally Tally, repetitions int) (isForgotten bool) {
	before := *f
	f.isSuspect, f.seen = true, tally
	switch {
	case !before.isSuspect:
	case tally.failed != before.seen.failed:
		f.repetitions, f.isInOutage = 0, true
	case tally.connected == before.seen.connected:
	case f.repetitions == 0:
		f.repetitions, f.isInOutage = repetitions, false
	default:
		return repetitions >= f.repetitions+lostRepetitions
	}
	return false
}
