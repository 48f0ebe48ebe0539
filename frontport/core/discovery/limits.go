package discovery

import "time"

const (
	// startMax is how long a start waits for more answers than those of a minority of the sentinels.
	startMax = 200 * time.Millisecond
	// A start with a learned fleet waits addressWait for a silent seed, or nameWait if that needs a lookup. Both are
	// below a client's default wait, so that the learned sentinels can still serve the first client.
	addressWait = 2 * time.Second
	nameWait    = 4 * time.Second
	// lateAnswerMin is when TCP repeats the first packet of a connection.
	lateAnswerMin = time.Second
	// succeedAfter is how long other sentinels must answer, and the group stay silent, before they may replace it.
	succeedAfter = 3 * time.Second
	// strandedAfter is how long no sentinel must answer before the servers and the log are told.
	strandedAfter = 3 * time.Second
	// viewMemory is how long a lost sentinel's last answer still counts while a majority of the sentinels answers.
	viewMemory = 10 * time.Second
)
