package receipts

import "valkey/protocol/keep"

const (
	// BytesMax is the size in bytes at which a [Table] counts as full.
	BytesMax = 128 << 20
	// repliesMax is how many bytes of one session's replies a Table stores; repliesMaxFull replaces it once the Table is
	// full. A session with more is closed if its primary dies before the front port has received those replies.
	repliesMax     = keep.CarriedMax
	repliesMaxFull = 4 << 10
	// earlierBytesMax is how many bytes of one session's superseded states a Table stores.
	earlierBytesMax = keep.CarriedMax
	// receiptBytes is the estimated memory that a Table needs for one session, not counting its replies and its state.
	receiptBytes = 256

	// AgeMaxMs is how long a Table keeps the receipts (records of which requests have run) of a session that has ended
	// without releasing them.
	AgeMaxMs = 5 * 60_000
	// AgeMaxFullMs replaces AgeMaxMs once a Table has reached BytesMax.
	AgeMaxFullMs = 10_000

	// primaryTermsMax is how many primary terms a Table remembers, and so through how many primaries a session can be
	// recovered.
	primaryTermsMax = 16
	// boundariesMax is how many of a session's boundaries may wait for the writes before them to be committed. A further
	// one replaces the newest.
	boundariesMax = 64
	// unconfirmedMax is how many recovery points a SessionLog remembers while they await the front port's confirmation.
	unconfirmedMax = 4096
	// lentMin is the length from which Table.Copy refers to a reply instead of copying it.
	lentMin = 512
	// bufferKept is the capacity of the largest buffer that is kept for reuse.
	bufferKept = 64 << 10
)
