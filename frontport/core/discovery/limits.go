package discovery

import "time"

const (
	// startMax is how long a start waits for more answers than those of a minority of the sentinels.
	startMax = 200 * time.Millisecond
	// succeedAfter is how long other sentinels must answer, and the group stay silent, before they may replace it. It
	// is also how long a start waits for a silent seed.
	succeedAfter = 3 * time.Second
	// strandedAfter is how long no sentinel must answer before the servers and the log are told.
	strandedAfter = 3 * time.Second
	// viewMemory is how long a lost sentinel's last answer still counts while a majority of the sentinels answers.
	viewMemory = 10 * time.Second
)
