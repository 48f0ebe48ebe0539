package session

import "strings"

// Sources is a set of sources of local messages: Pub/Sub messages that the replication stream does not carry. Servers
// exchange these values, so the bits never change.
type Sources uint16

const (
	// FromKeyspace has the bits of configs.NotifyFlags, which stand for the keyspace events that they switch on.
	FromKeyspace = FromModules - 1
	// FromModules stands for the messages of C modules.
	FromModules Sources = 1 << 15
)

// Sources returns the sources of local messages that this server has now.
func (f *Front) Sources() Sources {
	sources := Sources(f.Config.NotifyKeyspaceEvents)
	if f.PubSub.HasModules {
		sources |= FromModules
	}
	return sources
}

// Sources returns the sources whose local messages could match one of the subscriptions.
func (s *Subscriptions) Sources() Sources {
	switch {
	case s.toEvents > 0:
		return FromKeyspace | FromModules
	case s.Count() > 0:
		return FromModules
	}
	return 0
}

// mayMatchEvents reports whether a keyspace event could match a subscription.
func mayMatchEvents(k Kind, name string) bool {
	const prefix = "__key"
	if k == Pattern {
		start := name[:min(len(name), len(prefix))]
		return strings.HasPrefix(prefix, start[:literal([]byte(start))])
	}
	return k == Channel && strings.HasPrefix(name, prefix)
}

// PublishLocal is Publish or PublishShard, depending on kind, for a message that the replication stream does not carry.
// from is FromKeyspace or FromModules.
func (f *Front) PublishLocal(from Sources, kind Kind, channel, message []byte) int {
	p := &f.PubSub
	p.reachedProtected = false
	n := f.broadcast(kind, channel, message)
	if p.Recorder != nil {
		p.Recorder.RecordLocal(from, kind, channel, message, p.reachedProtected)
	}
	if from == FromModules {
		p.Delivered += uint64(n)
	}
	return n
}

// Dependence is the part of a Residue by which a crash-protected subscriber says that it gets local messages.
type Dependence struct {
	// ID stands in for Residue.ID, which is then 0. Releases up to 0.7.0 keep no local messages, and so must refuse the
	// session. They ignore unknown fields, but not a missing id.
	ID      uint64  `json:"id"`
	Sources Sources `json:"sources"`
}
