package wire

import "encoding/binary"

type encoder []byte

func (e *encoder) u16(n int)    { *e = binary.BigEndian.AppendUint16(*e, uint16(n)) }
func (e *encoder) u32(n int)    { *e = binary.BigEndian.AppendUint32(*e, uint32(n)) }
func (e *encoder) u64(n uint64) { *e = binary.BigEndian.AppendUint64(*e, n) }
func (e *encoder) raw(b []byte) { *e = append(*e, b...) }

// text writes s into a field of a fixed width, padded with zeros.
func (e *encoder) text(s string, width int) {
	s = s[:min(len(s), width)]
	*e = append(append(*e, s...), make([]byte, width-len(s))...)
}

// Encode returns the packet of a message.
func Encode(m *Message) []byte {
	var extensions encoder
	count := extensions.extensions(m.Extensions)
	size := lightLength + 8 + len(m.Channel) + len(m.Payload)
	if !m.Light {
		size += headerLength + len(m.Gossip)*gossipLength + len(extensions)
	}
	e := append(make(encoder, 0, size), signature...)
	e.u32(0) // The length is filled in at the end.
	e.u16(version)
	if m.Light {
		e.u16(0)
		e.u16(int(m.Type | lightBit))
		e.u16(0)
	} else {
		e.header(m, count)
	}
	switch m.Type {
	case Ping, Pong, Meet:
		for i := range m.Gossip {
			e.gossip(&m.Gossip[i])
		}
		e.raw(extensions)
	case Fail:
		e.text(m.About, IDLength)
	case Update:
		e.u64(m.Claim.Epoch)
		e.text(m.About, IDLength)
		e.raw(m.Claim.Slots[:])
	case AuthNack:
		e.u64(m.Denial.Epoch)
		e.text(string([]byte{byte(m.Denial.Reason)}), 1+denialPadding)
	case Publish, PublishShard:
		e.u32(len(m.Channel))
		e.u32(len(m.Payload))
		e.raw(m.Channel)
		e.raw(m.Payload)
	case Module:
		e = binary.LittleEndian.AppendUint64(e, m.ModuleID)
		e.u32(len(m.Payload))
		e = append(e, m.ModuleType)
		e.raw(m.Payload)
	}
	binary.BigEndian.PutUint32(e[len(signature):], uint32(len(e)))
	return e
}

func (e *encoder) header(m *Message, extensions int) {
	e.u16(m.Port)
	e.u16(int(m.Type))
	e.u16(len(m.Gossip))
	e.u64(m.CurrentEpoch)
	e.u64(m.ConfigEpoch)
	e.u64(uint64(m.Offset))
	e.text(m.Sender, IDLength)
	e.raw(m.Slots[:])
	e.text(m.Primary, IDLength)
	e.text(m.IP, ipLength)
	e.u16(extensions)
	e.text("", reservedLength)
	e.u16(m.OtherPort)
	e.u16(m.BusPort)
	e.u16(int(m.Flags))
	var state byte
	if m.Down {
		state = 1
	}
	e.raw([]byte{state, byte(m.Hints), 0, byte(m.Marks)})
}

func (e *encoder) gossip(g *Gossip) {
	e.text(g.ID, IDLength)
	e.u32(int(g.PingSentSec))
	e.u32(int(g.PongReceivedSec))
	e.text(g.IP, ipLength)
	e.u16(g.Port)
	e.u16(g.BusPort)
	e.u16(int(g.Flags))
	e.u16(g.OtherPort)
	e.u16(0)
}

// extensions encodes the non-empty fields of x in Valkey's order, and returns how many extensions it wrote.
func (e *encoder) extensions(x *Extensions) (count int) {
	if x == nil {
		return 0
	}
	add := func(kind int, value string) {
		width := (len(value) + 7) &^ 7
		e.u32(extensionHeader + width)
		e.u16(kind)
		e.u16(0)
		e.text(value, width)
		count++
	}
	text := func(kind int, s string) {
		if s != "" {
			add(kind, s+"\x00")
		}
	}
	port := func(kind, n int) {
		if n != 0 {
			add(kind, string(binary.BigEndian.AppendUint16(nil, uint16(n))))
		}
	}
	text(extHostname, x.Hostname)
	text(extName, x.Name)
	text(extClientIPv4, x.ClientIPv4)
	text(extClientIPv6, x.ClientIPv6)
	port(extClientPort, x.ClientPort)
	port(extClientTLSPort, x.ClientTLSPort)
	text(extZone, x.Zone)
	for _, b := range x.Bans {
		add(extBan, string(binary.BigEndian.AppendUint64([]byte(b.ID), b.LeftSec)))
	}
	if x.ShardID != "" {
		add(extShardID, x.ShardID)
	}
	if x.Priority != 0 {
		add(extPriority, string(binary.BigEndian.AppendUint32(nil, x.Priority)))
	}
	return count
}
