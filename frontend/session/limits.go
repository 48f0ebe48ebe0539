package session

// Limits of what clients are told and of what is kept for them. Each has a test at the limit.
const (
	// errorTextMax bounds what an error reply repeats of a client's own bytes.
	errorTextMax = 128
	// errorKindsMax is how many error codes INFO errorstats counts before scripts' own go into one overflow counter.
	errorKindsMax = 128
	// scratchMax is the largest buffer that is kept for reuse.
	scratchMax = 64 << 10
)

// Emptied makes a buffer ready for reuse, or forgets it if it has grown too large to be kept.
func Emptied(b []byte) []byte {
	if cap(b) > scratchMax {
		return nil
	}
	return b[:0]
}

// formerLoginsMax is how many logins as other users a kept session remembers beside its present one.
const formerLoginsMax = 4
