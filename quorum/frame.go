package quorum

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// A link carries frames, with these field sizes in bytes: length 4 | CRC-32C of the payload 4 | payload. The first
// frame in either direction is a greeting. An empty frame is a keepalive, which only peers newer than WireLegacy are
// sent.

// errFrame says that the input is not a valid frame, so the connection cannot be read any further.
var errFrame = errors.New("damaged or oversized frame")

const linkHeader = 8

// appendFrame appends payload to the buffer to, with a frame header.
func appendFrame(to, payload []byte) []byte {
	to = binary.LittleEndian.AppendUint32(to, uint32(len(payload)))
	to = binary.LittleEndian.AppendUint32(to, crc32.Checksum(payload, castagnoli))
	return append(to, payload...)
}

// readLinkFrame reads the payload of one frame, of at most limit bytes. The buffer grows as bytes arrive, so a false
// length cannot force a large allocation.
func readLinkFrame(r io.Reader, buf []byte, limit int) ([]byte, error) {
	var head [linkHeader]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return buf, err
	}
	n := int(binary.LittleEndian.Uint32(head[:]))
	if n > limit {
		return buf, fmt.Errorf("%w: %d bytes announced", errFrame, n)
	}
	buf = buf[:0]
	for len(buf) < n {
		step := min(n-len(buf), 1<<20)
		at := len(buf)
		buf = append(buf, make([]byte, step)...)
		if _, err := io.ReadFull(r, buf[at:]); err != nil {
			return buf, err
		}
	}
	if crc32.Checksum(buf, castagnoli) != binary.LittleEndian.Uint32(head[4:]) {
		return buf, errFrame
	}
	return buf, nil
}

// greeting is the first frame on a link: it names the sender, the intended receiver and the link's purpose.
//
//	form 1 | purpose 1 | length 2 | from | length 2 | to
//
// The numbers are sizes in bytes. The purpose is 1 for a snapshot. Any other value opens a stream of messages, and from
// 3 on it is also the sender's wire version: versions 1 and 2 send 0 there, and tolerate other values. A future
// incompatible version must raise form and keep the other fields, so that older versions can log who it is.
type greeting struct {
	// from and to are myids. to is empty if only the peer's address is known.
	from, to string
	// snapshot means that the link carries a single snapshot, which the receiver acknowledges with one byte.
	snapshot bool
	// version is the sender's wire version. It is 0 on a snapshot link, and for versions up to WireLegacy.
	version int
}

const (
	greetingForm    = 1
	purposeSnapshot = 1
	// greetingMax is the longest greeting.
	greetingMax = 1024
)

// keepsAlive reports whether the sender sends and accepts keepalives.
func (g greeting) keepsAlive() bool { return g.version > WireLegacy }

func (g greeting) encode() []byte {
	purpose := byte(g.version)
	if g.snapshot {
		purpose = purposeSnapshot
	}
	b := []byte{greetingForm, purpose}
	for _, s := range []string{g.from, g.to} {
		b = binary.LittleEndian.AppendUint16(b, uint16(len(s)))
		b = append(b, s...)
	}
	return b
}

// decodeGreeting parses a greeting. Even with errTooNew, g.from is set if it could be read.
func decodeGreeting(b []byte) (g greeting, err error) {
	if len(b) < 2 {
		return g, errFrame
	}
	form := b[0]
	purpose := int(b[1])
	rest := b[2:]
	var whole bool
	g.from, rest, whole = cutName(rest)
	if form > greetingForm {
		return g, errTooNew
	}
	if whole {
		g.to, rest, whole = cutName(rest)
	}
	if form != greetingForm || !whole || len(rest) > 0 || g.from == "" {
		return greeting{}, errFrame
	}
	g.snapshot = purpose == purposeSnapshot
	if purpose > WireLegacy {
		g.version = purpose
	}
	return g, nil
}

// cutName removes a length-prefixed myid from the front of b.
func cutName(b []byte) (name string, rest []byte, ok bool) {
	if len(b) < 2 || int(binary.LittleEndian.Uint16(b)) > len(b)-2 {
		return "", nil, false
	}
	end := 2 + int(binary.LittleEndian.Uint16(b))
	return string(b[2:end]), b[end:], true
}

// readGreeting reads the first frame of a link.
func readGreeting(r io.Reader) (greeting, error) {
	b, err := readLinkFrame(r, nil, greetingMax)
	if err != nil {
		return greeting{}, err
	}
	return decodeGreeting(b)
}
