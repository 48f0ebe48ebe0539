package session

// Limits on replies and on what is kept for clients. Each has a test at the limit.
const (
	// errorTextMax limits how many bytes of a client's input an error reply quotes.
	errorTextMax = 128
	// errorKindsMax is how many distinct error codes INFO errorstats counts. Beyond it, new codes from scripts share one
	// overflow counter.
	errorKindsMax = 128
	// scratchMax is the largest buffer that is kept for reuse.
	scratchMax = 64 << 10
)

// Emptied returns b truncated for reuse, or nil if it has grown beyond scratchMax.
func Emptied(b []byte) []byte {
	if cap(b) > scratchMax {
		return nil
	}
	return b[:0]
}

// formerLoginsMax is how many earlier logins as other users a kept session remembers.
const formerLoginsMax = 4
