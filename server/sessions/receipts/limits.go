package receipts

import "valkey/frontend/keep"

const (
	// BytesMax is the size at which a table counts as full.
	BytesMax = 128 << 20
	// repliesMax is how many bytes of one session's replies a table takes, and repliesMaxFull how many a full one does.
	// A session with more is closed if its primary dies before the front port has them.
	repliesMax     = keep.CarriedMax
	repliesMaxFull = 4 << 10
	// receiptBytes is the estimated overhead of a session in a table, beside its replies and its state.
	receiptBytes = 256

	// AgeMaxMs is how long a table keeps the receipts of a session that has ended without releasing them.
	AgeMaxMs = 5 * 60_000
	// AgeMaxFullMs replaces AgeMaxMs in a table that is full.
	AgeMaxFullMs = 10_000

	// tenuresMax is how many tenures a table remembers, and so through how many primaries a session can be recovered.
	tenuresMax = 16
	// cutsMax is how many of a session's cuts may wait for a commit. A further cut replaces the newest.
	cutsMax = 64
	// unconfirmedMax is how many of a session's unconfirmed anchors a Trail remembers.
	unconfirmedMax = 4096
	// bufferKept is the capacity of the largest buffer that is kept for reuse.
	bufferKept = 64 << 10
)
