package receipts

import "valkey/frontend/keep"

const (
	// BytesMax is the size from which a table is full.
	BytesMax = 128 << 20
	// repliesMax is how many bytes of one session's replies a table takes, and repliesMaxFull how many a full one does.
	// A session with more is closed if its primary dies before the front port has them.
	repliesMax     = keep.CarriedMax
	repliesMaxFull = 4 << 10
	// receiptBytes is what a session costs a table beside its replies and its state.
	receiptBytes = 256

	// AgeMaxMs is how long a table keeps the receipts of a session that has ended without releasing them.
	AgeMaxMs = 5 * 60_000
	// AgeMaxFullMs takes its place in a table that is full.
	AgeMaxFullMs = 10_000

	// tenuresMax is how many primaries a session's receipts outlast.
	tenuresMax = 16
	// cutsMax is how many of a session's cuts may wait for a commit. A further one replaces the last.
	cutsMax = 64
	// unconfirmedMax is how many of a session's anchors a front port can still confirm.
	unconfirmedMax = 4096
	// bufferKept is the largest buffer that is kept while it is empty.
	bufferKept = 64 << 10
)
