package quorum

import (
	"strings"
	"unicode"

	"github.com/rs/zerolog"

	"valkey/quorum/core"
)

// Events about connections to peers. The I/O layer logs them in addition to the events of core.Node.
const (
	eventVersion  core.EventKind = "a sentinel of another version"
	eventMismatch core.EventKind = "a sentinel of an incompatible version"
	eventUpgraded core.EventKind = "no member speaks an older version any more"
)

// levels maps events to their log levels. Events that are not listed are logged at info level.
var levels = map[core.EventKind]zerolog.Level{
	core.EventWaiting:   zerolog.WarnLevel,
	core.EventNoLeader:  zerolog.WarnLevel,
	core.EventStepDown:  zerolog.WarnLevel,
	core.EventRefused:   zerolog.WarnLevel,
	core.EventNewer:     zerolog.WarnLevel,
	core.EventReleased:  zerolog.WarnLevel,
	core.EventFenced:    zerolog.WarnLevel,
	core.EventClosed:    zerolog.WarnLevel,
	core.EventForced:    zerolog.WarnLevel,
	core.EventDissolved: zerolog.WarnLevel,
	core.EventRefounded: zerolog.WarnLevel,
	core.EventRemoved:   zerolog.WarnLevel,
	eventMismatch:       zerolog.WarnLevel,
	core.EventDuplicate: zerolog.ErrorLevel,
	core.EventHalted:    zerolog.ErrorLevel,

	core.EventRaftWarning: zerolog.WarnLevel,
	core.EventRaftError:   zerolog.ErrorLevel,
}

// repeats marks the events whose logging is rate-limited, because a peer can trigger them at will.
var repeats = map[core.EventKind]bool{
	core.EventRefused: true, core.EventNewer: true, core.EventDuplicate: true, core.EventStepDown: true,
	eventVersion: true, eventMismatch: true, core.EventRaftWarning: true, core.EventRaftError: true,
}

// tell logs an event. For EventRefused it also closes the peer's incoming connection.
func (l *loop) tell(e core.Event) {
	now := l.g.now()
	if a := l.incoming[e.Peer]; a != nil && e.Kind == core.EventRefused {
		_ = a.conn.Close() // A peer that sends invalid messages has to dial again.
	}
	key := string(e.Kind) + e.Peer
	if e.Kind == core.EventRaftWarning || e.Kind == core.EventRaftError {
		key += strings.Map(withoutDigits, e.Text) // One of raft's messages must not suppress another.
	}
	if repeats[e.Kind] {
		if at, ok := l.told[key]; ok && now-at < tellEvery {
			return
		}
		if len(l.told) > linksMax {
			clear(l.told)
		}
		l.told[key] = now
	}
	line := l.g.opts.Log.WithLevel(levelOf(e.Kind))
	addr := ""
	for _, p := range l.g.node.Links() {
		if p.ID == e.Peer {
			addr = p.Addr
		}
	}
	for _, f := range [][2]string{{"peer", e.Peer}, {"addr", addr}, {"group", e.Group.String()}, {"reason", e.Text}} {
		if f[1] != "" {
			line = line.Str(f[0], f[1])
		}
	}
	line.Msg("Sentinels' group: " + string(e.Kind))
}

func levelOf(k core.EventKind) zerolog.Level {
	if level, ok := levels[k]; ok {
		return level
	}
	return zerolog.InfoLevel
}

// withoutDigits drops the characters in which repetitions of one message may differ.
func withoutDigits(r rune) rune {
	if unicode.Is(unicode.ASCII_Hex_Digit, r) {
		return -1
	}
	return r
}
