// Package core decides when the RDB file is saved and when the append-only file (AOF, also "the log") is rewritten:
// what is due, what must wait for a running snapshot, how long to wait after a failure, and when writes are refused. It
// is pure: events and time go in, actions come out. Package persist is its shell, and testdata has example decisions as
// scripts.
//
// It also decides how a full sync loads ([SyncFacts]), and whether an AOF continues an RDB file ([DumpFacts]).
package core
