package frontport

import (
	"bytes"
	"slices"
	"time"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/frontport/core/adapter"
)

// An old server without a password cannot tell which of its clients would send the fleet's. So the front port counts
// those that send none, and cut-over stops for them.

// anonymousFor is how long such a client counts after it has left. That outlasts the period of the check-ins, and so
// shows an application that connects for each request.
const anonymousFor = 4 * time.Second

func (f *port) countAnonymous(delta int64) {
	f.stats.pools[core.Anonymous].Add(delta)
	f.stats.anonymousAt.Store(int64(f.now()))
}

func (f *port) hasAnonymous() bool {
	at := time.Duration(f.stats.anonymousAt.Load())
	return f.stats.pools[core.Anonymous].Load() > 0 || at != 0 && f.now()-at < anonymousFor
}

// skipsLogin reports whether the first bytes of a relayed client prove that it begins without a login.
func skipsLogin(first []byte) bool {
	const tlsHandshake = 0x16
	if first[0] == tlsHandshake {
		return false
	}
	argv, _, err := new(resp.Parser).Next(first, nil, &resp.Limits{})
	isAuth := func(word []byte) bool { return bytes.EqualFold(word, []byte("auth")) }
	return err == nil && len(argv) > 0 && !slices.ContainsFunc(argv, isAuth) && !adapter.IsProbe(argv[0])
}
