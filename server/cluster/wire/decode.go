package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
	"net/netip"
)

var (
	errSignature = errors.New("the signature is not that of the cluster bus")
	errLength    = errors.New("the length does not match the content")
	errID        = errors.New("an ID is not 40 digits and lower-case letters")
	errExtension = errors.New("an extension has an impossible length")
)

// Length returns the length and type of the packet that begins with prefix. After an error, framing is lost and the
// connection must be closed.
func Length(prefix [PrefixLength]byte) (int, Type, error) {
	if string(prefix[:len(signature)]) != signature {
		return 0, 0, errSignature
	}
	length, kind := int(binary.BigEndian.Uint32(prefix[4:])), Type(binary.BigEndian.Uint16(prefix[12:]))
	least := headerLength
	if kind&lightBit != 0 {
		least = lightLength
	}
	if length < least {
		return 0, 0, fmt.Errorf("%d bytes are less than a header", length)
	}
	return length, kind &^ lightBit, nil
}

// decoder reads fields off a packet. After the first error it yields zeros.
type decoder struct {
	rest []byte
	err  error
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err, d.rest = err, nil
	}
}

func (d *decoder) raw(n int) []byte {
	if n > len(d.rest) {
		d.fail(errLength)
		return nil
	}
	b := d.rest[:n:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) number(width int) (n uint64) {
	for _, b := range d.raw(width) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (d *decoder) u8() int     { return int(d.number(1)) }
func (d *decoder) u16() int    { return int(d.number(2)) }
func (d *decoder) u32() int    { return int(d.number(4)) }
func (d *decoder) u64() uint64 { return d.number(8) }

func (d *decoder) text(width int) string {
	s, _, _ := bytes.Cut(d.raw(width), []byte{0})
	return string(s)
}

// IsIP reports whether a text is an IP address.
func IsIP(s string) bool {
	_, err := netip.ParseAddr(s)
	return err == nil
}

// ip reads a text field, and returns "" if it is not an IP address.
func (d *decoder) ip(width int) string {
	if s := d.text(width); IsIP(s) {
		return s
	}
	return ""
}

func (d *decoder) id() string {
	s := d.text(IDLength)
	if !IsID(s) {
		d.fail(errID)
	}
	return s
}

// Decode parses a whole packet. The result's Channel and Payload alias packet. For an unknown message type, only the
// header is parsed.
func Decode(packet []byte) (*Message, error) {
	m := new(Message)
	if err := m.Decode(packet); err != nil {
		return nil, err
	}
	return m, nil
}

// Decode is like the function Decode, but reuses m. After an error, m's content is unspecified.
func (m *Message) Decode(packet []byte) error {
	if len(packet) < PrefixLength {
		return errLength
	}
	length, kind, err := Length([PrefixLength]byte(packet))
	if err != nil {
		return err
	}
	if length != len(packet) {
		return errLength
	}
	*m = Message{Type: kind, Gossip: m.Gossip[:0]}
	d := decoder{rest: packet[8:]}
	if v := d.u16(); v != version {
		return fmt.Errorf("version %d of the protocol is unknown", v)
	}
	port := d.u16()
	m.Light = d.u16()&lightBit != 0
	gossip, extensions := d.u16(), 0
	switch {
	case !m.Light:
		m.Port = port
		extensions = d.header(&m.Header)
	case kind != Publish && kind != PublishShard && kind != Module:
		return fmt.Errorf("a message of type %s needs a full header", kind)
	}
	d.body(m, gossip, extensions)
	if len(d.rest) > 0 {
		d.fail(errLength)
	}
	return d.err
}

func (d *decoder) header(h *Header) (extensions int) {
	h.CurrentEpoch = d.u64()
	h.ConfigEpoch = d.u64()
	h.Offset = int64(d.u64())
	h.Sender = d.id()
	copy(h.Slots[:], d.raw(len(h.Slots)))
	if h.Primary = d.text(IDLength); h.Primary != "" && !IsID(h.Primary) {
		d.fail(errID)
	}
	h.IP, extensions = d.text(ipLength), d.u16()
	d.raw(reservedLength)
	h.OtherPort = d.u16()
	h.BusPort = d.u16()
	h.Flags = Flags(d.u16())
	h.Down, h.Hints = d.u8() != 0, Hints(d.u8())
	h.Marks = Marks(d.u16())
	return extensions
}

func (d *decoder) body(m *Message, gossip, extensions int) {
	switch m.Type {
	case Ping, Pong, Meet:
		for ; gossip > 0 && d.err == nil; gossip-- {
			m.Gossip = append(m.Gossip, d.gossip())
		}
		if extensions > 0 && m.Hints&Extensible != 0 {
			m.Extensions = new(Extensions)
			for ; extensions > 0 && d.err == nil; extensions-- {
				d.extension(m.Extensions)
			}
		}
	case Fail:
		m.About = d.id()
	case Update:
		m.Claim = &Claim{Epoch: d.u64()}
		m.About = d.id()
		copy(m.Claim.Slots[:], d.raw(len(m.Claim.Slots)))
	case AuthNack:
		m.Denial = Denial{Epoch: d.u64(), Reason: Reason(d.u8())}
		d.raw(denialPadding)
	case Publish, PublishShard:
		channel, payload := d.u32(), d.u32()
		m.Channel, m.Payload = d.raw(channel), d.raw(payload)
	case Module:
		m.ModuleID = bits.ReverseBytes64(d.u64()) // This is the only little-endian number on the bus.
		length := d.u32()
		m.ModuleType, m.Payload = uint8(d.u8()), d.raw(length)
	case AuthRequest, AuthAck, ManualStart:
	default:
		d.rest = nil
	}
}

func (d *decoder) gossip() (g Gossip) {
	g.ID = d.id()
	g.PingSentSec, g.PongReceivedSec = uint32(d.u32()), uint32(d.u32())
	g.IP = d.text(ipLength)
	g.Port = d.u16()
	g.BusPort = d.u16()
	g.Flags, g.OtherPort = Flags(d.u16()), d.u16()
	d.raw(2)
	return g
}

// extension reads one extension into x, or skips it if its type is unknown.
func (d *decoder) extension(x *Extensions) {
	length, kind := d.u32(), d.u16()
	d.raw(2)
	if length < extensionHeader || length%8 != 0 {
		d.fail(errExtension)
		return
	}
	value := decoder{rest: d.raw(length - extensionHeader)}
	whole := len(value.rest)
	switch kind {
	case extHostname:
		x.Hostname = value.text(whole)
	case extName:
		x.Name = value.text(whole)
	case extClientIPv4:
		x.ClientIPv4 = value.ip(whole) // Redis 8 uses this type for its internal secret; ip discards that.
	case extClientIPv6:
		x.ClientIPv6 = value.ip(whole)
	case extZone:
		x.Zone = value.text(whole)
	case extClientPort:
		x.ClientPort = value.u16()
	case extClientTLSPort:
		x.ClientTLSPort = value.u16()
	case extBan:
		x.Bans = append(x.Bans, Ban{ID: value.id(), LeftSec: value.u64()})
	case extShardID:
		x.ShardID = value.id()
	case extPriority:
		x.Priority = uint32(value.u32())
	}
	if value.err != nil {
		d.fail(value.err)
	}
}
