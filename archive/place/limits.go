package place

import "time"

const (
	idBytes = 8

	// draftAgeMax is how long a temporary file may go unwritten before its writer counts as dead.
	draftAgeMax = time.Hour

	// partBytesMin is the size above which an object is sent in parts. It bounds what a failure makes us send again.
	partBytesMin = 32 << 20
	// partsMax is the limit of Swift and Scaleway. Amazon allows ten times as many.
	partsMax = 1000
	// deletionsMax is how many objects S3 deletes in one request.
	deletionsMax = 1000

	idleConnectionsMax = 64
	// idleTimeMax is below the 20 s after which Amazon closes an idle connection.
	idleTimeMax = 15 * time.Second
	// silenceMax is how long an ordinary request may go without progress.
	silenceMax = 10 * time.Second
	// listingSilenceMax is the same for a listing. In a versioned bucket, that passes the marker of every deleted object.
	listingSilenceMax = 5 * time.Minute
	// abortTimeMax bounds the removal of a failed upload's parts, which may delay a shutdown.
	abortTimeMax = 2 * time.Second

	attemptsMax = 4
	firstPause  = 100 * time.Millisecond
	pauseMax    = 5 * time.Second
	// quietMax is how long a reader's request may keep failing before the user is told.
	quietMax = time.Second
	// OutageMax is how long a reader repeats a request.
	OutageMax = 15 * time.Minute
)
