// Package paths tests the ways from a front port to the servers. It is pure. A time is a positive duration since any
// origin, and 0 means never.
//
// A probe is a new connection with one QUIT, which needs no login and is no error on any server. A Table schedules the
// probes, and everything that asks whether a server can be reached reads their outcomes there: the reports to the
// sentinels, the readiness, and the verdict on a silent connection (Flow).
//
// A link's spare is no such test. It is the link's replacement, and shows the state of one event loop of the server.
package paths
