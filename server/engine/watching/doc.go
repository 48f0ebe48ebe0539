// Package watching tells clients about changes and commands: WATCH (watches.go), client-side caching (tracking.go),
// keyspace events (events.go) and MONITOR (monitors.go). The engine lock guards all of it.
package watching
