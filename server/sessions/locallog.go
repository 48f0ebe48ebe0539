package sessions

import (
	"encoding/binary"
	"math"

	"valkey/frontend/session"
	"valkey/protocol/keep"
	"valkey/server/engine"
)

// localLog keeps the recent local messages of a succession of primaries: keyspace events and modules' messages, which
// the replication stream does not carry. A replica gets them from the primary's [relay], and never adds its own. They
// have a backlog to themselves, so that they push out no published message.
//
// A message's offset is that of the last byte of its effects, or else that of the next byte of the stream. So it holds
// exactly if the data reaches beyond its offset, and a recovery point includes it exactly if that does.
type localLog struct {
	backlog
	// coverage has no sources while the log is not in use.
	coverage coverage
}

// covers reports whether the log has all that a subscriber of the given sources lacks after the point at offset.
func (l *localLog) covers(sources session.Sources, offset int64) bool {
	return sources == 0 || l.has(offset) && l.coverage.includes(sources, offset)
}

// setCoverage also starts or stops the log.
func (l *localLog) setCoverage(e *engine.Engine, c coverage) {
	if c.sources == 0 || l.coverage.sources == 0 {
		l.backlog = newBacklog(e)
	}
	l.coverage = c
}

// cutAt drops the messages that have come ahead of effects which the data, ending at offset, lacks.
func (l *localLog) cutAt(offset int64) {
	l.old.cutAt(offset)
	l.young.cutAt(offset)
	l.coverage.cutAt(offset)
}

// opening returns the out-of-band messages for a replica whose data ends at offset.
func (l *localLog) opening(offset int64) (all [][][]byte) {
	if l.coverage.sources == 0 {
		return nil
	}
	c := l.coverage
	if !l.has(offset) {
		c.dropBefore(l.old.start)
	}
	all = append(all, [][]byte{typeCoverage, encodeCoverage(c)})
	var b []byte
	for _, g := range l.generations() {
		for i := g.search(offset); i < len(g.messages); i++ {
			if b = appendLocal(b, g.at(i)); len(b) >= relayedBytes {
				all, b = append(all, [][]byte{typeLocal, b}), nil
			}
		}
	}
	return append(all, [][]byte{typeLocal, b})
}

// encodeCoverage returns the body of a typeCoverage message.
func encodeCoverage(c coverage) []byte {
	b := binary.AppendUvarint(nil, uint64(c.sources))
	for _, since := range c.since {
		b = binary.AppendUvarint(b, uint64(since))
	}
	return b
}

// takeCoverage applies the body of a typeCoverage message. A malformed one stops the log.
func (l *localLog) takeCoverage(e *engine.Engine, body []byte) {
	f := keep.Fields{Rest: body}
	primary := coverage{sources: session.Sources(f.UpTo(math.MaxUint16))}
	for bit := range primary.since {
		primary.since[bit] = f.Offset()
	}
	if f.Failed {
		primary.sources = 0
	}
	own := l.coverage
	own.follow(primary)
	l.setCoverage(e, own)
}

// appendLocal adds m to the body of a typeLocal message.
func appendLocal(b []byte, m message) []byte {
	b = binary.AppendUvarint(b, uint64(m.offset))
	b = binary.AppendUvarint(b, uint64(m.ahead))
	b = binary.AppendUvarint(b, uint64(m.kind))
	b = append(binary.AppendUvarint(b, uint64(len(m.channel))), m.channel...)
	return append(binary.AppendUvarint(b, uint64(len(m.payload))), m.payload...)
}

// takeMessages applies the body of a typeLocal message. A malformed one stops the log.
func (l *localLog) takeMessages(body []byte) {
	for f := (keep.Fields{Rest: body}); len(f.Rest) > 0 && l.coverage.sources != 0; {
		m := message{
			offset: f.Offset(), ahead: int32(f.UpTo(math.MaxInt32)),
			kind: session.Kind(f.UpTo(int64(session.Shard))), channel: f.Text(), payload: f.Text(),
		}
		if f.Failed || m.kind == session.Pattern {
			*l = localLog{}
			return
		}
		l.add(m)
	}
}
