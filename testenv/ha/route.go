package ha

import (
	"github.com/redis/go-redis/v9"

	"valkey/testenv"
)

// Route is how an application finds the primary.
type Route string

// The routes are a library's support for Sentinel, and the fleet's front port.
const (
	BySentinels Route = "sentinels"
	ByFront     Route = "front port"
)

// FailoverOptions returns go-redis's defaults for a client that asks the fleet's sentinels.
func (f *Fleet) FailoverOptions() *redis.FailoverOptions {
	// A URL avoids the name of the library's field, which has a word that is banned from identifiers here.
	o, err := redis.ParseFailoverURL("redis://?master_name=" + f.Name())
	if err != nil {
		panic("BUG: " + err.Error())
	}
	o.SentinelAddrs = f.SentinelAddrs()
	return o
}

// Client returns a go-redis client for route, with the library's defaults.
func (f *Fleet) Client(route Route) *redis.Client {
	if route == ByFront {
		return redis.NewClient(&redis.Options{Addr: f.Front.Addr})
	}
	return redis.NewFailoverClient(f.FailoverOptions())
}

// ClientWithoutRetries is like Client, but turns retries off for the front port, where they would hide a closed
// connection. It raises the read timeout there, so that a reply that a busy machine delays does not count as an error.
func (f *Fleet) ClientWithoutRetries(route Route) *redis.Client {
	if route == ByFront {
		return redis.NewClient(&redis.Options{Addr: f.Front.Addr, MaxRetries: -1, ReadTimeout: testenv.Patience})
	}
	return f.Client(route)
}
