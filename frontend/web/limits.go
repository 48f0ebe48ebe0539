package web

import "time"

// StallMax is the longest that a command may have to wait before health checks fail.
const StallMax = 2 * time.Second

// Limits on HTTP clients. shell.HTTPConnsMax limits the number of connections.
const (
	headerBytesMax = 16 << 10 // per request; browsers send the cookies of all other programs on localhost
	streamsMax     = 32       // open event streams
	backlogMax     = 8192     // events that a stream may fall behind; 200 failovers at once make about half as many

	requestMax = 3 * time.Second  // timeout for receiving a request, including the TLS handshake
	replyMax   = 10 * time.Second // timeout for writing a reply, or a batch of events
	idleMax    = 2 * time.Minute  // timeout between requests; longer than the usual scrape intervals

	heartbeatEvery = 15 * time.Second // heartbeat of a quiet event stream, so that proxies keep it open
)
