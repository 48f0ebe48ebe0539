package resp

// ProtocolError says why a request cannot be parsed. The rest of the stream is then unusable: the peer gets the text as
// an error reply, and is disconnected.
type ProtocolError struct{ Reason string }

// Error returns the text that follows "ERR " in the reply.
func (e *ProtocolError) Error() string { return "Protocol error: " + e.Reason }

var (
	errBigInline    = &ProtocolError{"too big inline request"}
	errQuotes       = &ProtocolError{"unbalanced quotes in request"}
	errBigCount     = &ProtocolError{"too big mbulk count string"}
	errCount        = &ProtocolError{"invalid multibulk length"}
	errUnauthCount  = &ProtocolError{"unauthenticated multibulk length"}
	errBigLength    = &ProtocolError{"too big bulk count string"}
	errLength       = &ProtocolError{"invalid bulk length"}
	errUnauthLength = &ProtocolError{"unauthenticated bulk length"}
	errCRLF         = &ProtocolError{"invalid CRLF in request"}
)

// errNotBulk returns the error for a byte other than '$' at the start of an argument.
func errNotBulk(got byte) error {
	return &ProtocolError{"expected '$', got '" + string([]byte{got}) + "'"}
}
