package absence

import "time"

const (
	// Grace is how long a new connection must stay before an absent session is closed for it. A health check, or a link
	// of the returning front port, has stopped being a client by then.
	Grace = 500 * time.Millisecond

	// InFlightMax is how long before a session counts as absent its replies may have begun to get lost.
	InFlightMax = 2 * time.Second

	// Absent sessions may hold 1/allowanceShare of maxmemory, or allowanceMin bytes, however full the server is. A cache
	// is always full, and a short outage would otherwise close every subscriber.
	allowanceShare = 10
	allowanceMin   = 4 << 20
)
