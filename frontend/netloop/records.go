package netloop

const (
	// recordHeaderBytes is the length of a TLS record's header, whose last two bytes are the length of its body.
	recordHeaderBytes = 5
	// secureBaseBytes estimates what tls.Conn holds beside its record: keys, ciphers and the buffers of the handshake.
	secureBaseBytes = 8 << 10
)

// records tracks the record boundaries in a TLS connection's input. tls.Conn reads as much as its buffer holds, doubles
// the buffer when that splits a record, and never shrinks it. Fed one record at a time, it needs space for only the
// longest.
type records struct {
	header  int // bytes of the current record's header seen so far
	body    int // bytes of its body still to come, once the header is complete
	longest int // length of the longest body so far
}

// pass returns how many bytes at the start of b belong to the current record, and advances past them.
func (r *records) pass(b []byte) (n int) {
	for ; r.header < recordHeaderBytes; r.header++ {
		if n == len(b) {
			return n
		}
		r.body = int(uint16(r.body)<<8 | uint16(b[n]))
		n++
	}
	r.longest = max(r.longest, r.body)
	taken := min(r.body, len(b)-n)
	r.body -= taken
	if r.body == 0 {
		r.header = 0
	}
	return n + taken
}

// passAll advances past all of b, which may span any number of TLS records.
func (r *records) passAll(b []byte) {
	for len(b) > 0 {
		b = b[r.pass(b):]
	}
}

// SecureBytes estimates the memory of all connections' TLS layers. Any goroutine may call it.
func (s *Server) SecureBytes() uint64 { return uint64(s.secureBytes.Load()) }

// footprint estimates the memory of an open connection's TLS layer, in bytes.
func (s *secure) footprint() int { return secureBaseBytes + s.records.longest + cap(s.out) }

// countSecure records that t, a connection's TLS layer, now takes the given bytes, and updates Server.SecureBytes.
func (l *Loop) countSecure(t *secure, bytes int) {
	if bytes != t.counted {
		l.server.secureBytes.Add(int64(bytes - t.counted))
		t.counted = bytes
	}
}
