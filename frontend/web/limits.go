package web

import "time"

// StallMax is how long a command may have to wait while checks pass.
const StallMax = 2 * time.Second

// What a client may take. shell.HTTPConnsMax limits the connections.
const (
	headerBytesMax = 16 << 10 // of a request; browsers send the cookies of all other programs on localhost
	streamsMax     = 32       // open streams of events
	backlogMax     = 8192     // events that a stream may fall behind; 200 failovers at once make about half as many

	requestMax = 3 * time.Second  // until a request has arrived, with its TLS handshake
	replyMax   = 10 * time.Second // until a reply, or a batch of events, has been written
	idleMax    = 2 * time.Minute  // between requests; longer than the usual scrape intervals

	heartbeatEvery = 15 * time.Second // of a stream without events, so that proxies keep it open
)
