package observe

import (
	"valkey/frontend/command"
	"valkey/frontend/session"
	"valkey/server/engine/state"
)

// List is the observers of one engine. Each of its reporting methods runs the callback of the same name in every armed
// observer, in the order in which the observers were added.
type List struct {
	states *state.Register
	all    []*Observer

	// Each of these sets holds the server states in which at least one observer with the corresponding callback is active,
	// so that the hot path needs only one test.
	keys, departures, effects, commands, pushes, memory, announcements state.Set
}

// Open makes a zero List ready.
func (l *List) Open(states *state.Register) { l.states = states }

// Add attaches an observer for the life of the engine.
func (l *List) Add(o Observer) {
	l.all = append(l.all, &o)
	if o.KeyChanged != nil {
		l.keys |= o.When
	}
	if o.KeyLeaving != nil {
		l.departures |= o.When
	}
	if o.Effect != nil || o.Propagated != nil {
		l.effects |= o.When
	}
	if o.Finished != nil {
		l.commands |= o.When
	}
	if o.Pushing != nil {
		l.pushes |= o.When
	}
	if o.Memory != nil {
		l.memory |= o.When
	}
	if o.Announced != nil {
		l.announcements |= o.When
	}
}

// WantKeys reports whether any observer currently listens for [List.KeyChanged].
func (l *List) WantKeys() bool { return l.states.Any(l.keys) }

// WantDepartures reports whether any observer currently listens for [List.KeyLeaving].
func (l *List) WantDepartures() bool { return l.states.Any(l.departures) }

// WantEffects reports whether any observer currently listens for [List.Effect] or [List.Propagated].
func (l *List) WantEffects() bool { return l.states.Any(l.effects) }

// WantCommands reports whether any observer currently listens for finished commands ([List.Finished]).
func (l *List) WantCommands() bool { return l.states.Any(l.commands) }

// WantPushes reports whether any observer currently listens for [List.Pushing].
func (l *List) WantPushes() bool { return l.states.Any(l.pushes) }

// WantAnnouncements reports whether any observer currently listens for [List.Announce].
func (l *List) WantAnnouncements() bool { return l.states.Any(l.announcements) }

// Announce reports what happens to the server as a whole.
func (l *List) Announce(a Announcement) {
	if !l.WantAnnouncements() {
		return
	}
	for _, o := range l.all {
		if o.Announced != nil && l.states.Any(o.When) {
			o.Announced(a)
		}
	}
}

// KeyChanged reports a written or deleted key.
func (l *List) KeyChanged(db int, key []byte) {
	for _, o := range l.all {
		if o.KeyChanged != nil && l.states.Any(o.When) {
			o.KeyChanged(db, key)
		}
	}
}

// KeyLeaving reports a key that is about to be deleted or overwritten.
func (l *List) KeyLeaving(db int, key []byte, why Departure) {
	for _, o := range l.all {
		if o.KeyLeaving != nil && l.states.Any(o.When) {
			o.KeyLeaving(db, key, why)
		}
	}
}

// Flushing reports that a command is about to delete the keys of a slot or, with AllSlots, of a database.
func (l *List) Flushing(slot int) {
	for _, o := range l.all {
		if o.Flushing != nil && l.states.Any(o.When) {
			o.Flushing(slot)
		}
	}
}

// Flushed reports an emptied database.
func (l *List) Flushed(db int) {
	for _, o := range l.all {
		if o.Flushed != nil && l.states.Any(o.When) {
			o.Flushed(db)
		}
	}
}

// SlotFlushed reports an emptied slot.
func (l *List) SlotFlushed(slot int) {
	for _, o := range l.all {
		if o.SlotFlushed != nil && l.states.Any(o.When) {
			o.SlotFlushed(slot)
		}
	}
}

// Swapped reports two exchanged databases.
func (l *List) Swapped(a, b int) {
	for _, o := range l.all {
		if o.Swapped != nil && l.states.Any(o.When) {
			o.Swapped(a, b)
		}
	}
}

// Effect reports that an effect, a command for the replicas and the AOF, has been recorded.
func (l *List) Effect(e *Effect) {
	for _, o := range l.all {
		if o.Effect != nil && l.states.Any(o.When) {
			o.Effect(e)
		}
	}
}

// Propagated reports that the effects (commands to replicate) recorded so far have been passed to the replication
// stream and the AOF. offset is where the stream now ends.
func (l *List) Propagated(offset int64) {
	for _, o := range l.all {
		if o.Propagated != nil && l.states.Any(o.When) {
			o.Propagated(offset)
		}
	}
}

// Finished reports the end of a client's command.
func (l *List) Finished(c *Completion) {
	for _, o := range l.all {
		if o.Finished != nil && l.states.Any(o.When) {
			o.Finished(c)
		}
	}
}

// Unblocked reports that a blocked command has been answered.
func (l *List) Unblocked(c *Completion) {
	for _, o := range l.all {
		if o.Unblocked != nil && l.states.Any(o.When) {
			o.Unblocked(c)
		}
	}
}

// Failed reports an error reply.
func (l *List) Failed(cl *session.Client, cmd *command.Decl, err error) {
	for _, o := range l.all {
		if o.Failed != nil && l.states.Any(o.When) {
			o.Failed(cl, cmd, err)
		}
	}
}

// Pushing reports that a client is about to be sent a keyspace event or a line of MONITOR.
func (l *List) Pushing(cl *session.Client) {
	for _, o := range l.all {
		if o.Pushing != nil && l.states.Any(o.When) {
			o.Pushing(cl)
		}
	}
}

// Disconnected reports a client that has left.
func (l *List) Disconnected(cl *session.Client) {
	for _, o := range l.all {
		if o.Disconnected != nil && l.states.Any(o.When) {
			o.Disconnected(cl)
		}
	}
}

// StatsReset reports CONFIG RESETSTAT.
func (l *List) StatsReset() {
	for _, o := range l.all {
		if o.StatsReset != nil && l.states.Any(o.When) {
			o.StatsReset()
		}
	}
}

// Memory adds up the memory that the observers contribute to used_memory.
func (l *List) Memory() (sum Memory) {
	if !l.states.Any(l.memory) {
		return sum
	}
	for _, o := range l.all {
		if o.Memory != nil && l.states.Any(o.When) {
			m := o.Memory()
			sum.Dataset += m.Dataset
			sum.Streams += m.Streams
		}
	}
	return sum
}
