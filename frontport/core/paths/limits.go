package paths

import "time"

const (
	// ProbeEvery is the usual pause between two probes of a server. A TLS handshake costs the server far more.
	ProbeEvery        = 10 * time.Second
	probeWithTLSEvery = time.Minute
	// DoubtEvery is the pause while a server is in doubt.
	DoubtEvery = time.Second
	// ProbeMax limits a probe's dial, and then its answer. It allows for one lost packet.
	ProbeMax = 1500 * time.Millisecond
	// LateAnswerMax is how much longer a probe of the primary listens after it has counted as Silent.
	LateAnswerMax = 30 * time.Second
	// removedPrimaryWait is how long a primary that was running when its shard was removed may stay out of reach. The
	// manual has operators leave such servers running for that long.
	removedPrimaryWait = time.Minute
	// isolationNotice is how long sentinels are silent before they count as out of reach. Only then is a primary probed
	// that is cut off together with its front port, and its clients have waited meanwhile.
	isolationNotice = 2 * time.Second
	// lostAfterProbes is how many probes in a row must fail before a server counts as lost.
	lostAfterProbes = 2
	// lostRepetitions is how often TCP must repeat a packet, while the server takes new connections, before a connection
	// counts as forgotten. The last repetition shows that the one before it was lost.
	lostRepetitions = 2
)
