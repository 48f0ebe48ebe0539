// Package core decides how a primary serves its replicas: which of them share the snapshot of a full sync (a [Copy])
// and when it starts, what happens when it is written, sent or broken off, and which replicas have timed out. It also
// has the rules of FAILOVER and SHUTDOWN. It is pure: events and time go in, actions come out. The shell around it is
// package primary; testdata has the decisions as scripts.
package core
