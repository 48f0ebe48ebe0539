package session

import "valkey/protocol/keep"

// SubscriptionLog records the changes of a kept session's subscriptions, for a keep.Delta. It stops by itself when the
// last subscription ends, since the front port may then get a plain state at any time, and when it is too long to send.
type SubscriptionLog struct {
	keep.ChangeLog
	// ScriptBytes is the least that the subscriptions add to the session's state. It is counted even while the log is off.
	ScriptBytes int
	isOn        bool
}

const bulkOverheadBytesMin = len("$0\r\n\r\n")

// IsOn reports whether every change since Start has been recorded.
func (l *SubscriptionLog) IsOn() bool { return l.isOn }

// Start begins the log with the present subscriptions.
func (l *SubscriptionLog) Start(s *Subscriptions) {
	l.Restart(s.lists())
	l.isOn = true
}

// Stop empties the log and turns it off.
func (l *SubscriptionLog) Stop() {
	l.DropBefore(l.End())
	l.isOn = false
}

func (l *SubscriptionLog) added(k Kind, name string) {
	l.ScriptBytes += len(name) + bulkOverheadBytesMin
	if len(l.Changes)+len(name) > keep.CarriedMax {
		l.Stop()
	}
	if l.isOn {
		l.Add(int(k), name)
	}
}

func (l *SubscriptionLog) removed(k Kind, name string, index int) {
	l.ScriptBytes -= len(name) + bulkOverheadBytesMin
	if l.ScriptBytes == 0 {
		l.Stop()
	}
	if l.isOn {
		l.Remove(int(k), index)
	}
}

// lists returns the names, which a Set keeps in the order that keep.Lists requires.
func (s *Subscriptions) lists() keep.Lists {
	return keep.Lists{Channel: s.Channels.List(), Pattern: s.Patterns.List(), Shard: s.Shards.List()}
}

// Changes counts the subscriptions that have begun or ended. It wraps around.
func (s *Subscriptions) Changes() uint32 { return s.changes }
