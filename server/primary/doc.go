// Package primary is the primary's side of replication: it answers PSYNC, runs full syncs, and sends the replication
// stream. Package core makes the decisions, and this package carries them out.
//
// In identifiers, a "follower" is a connected replica, and a "copy" is the snapshot of a full sync.
//
// Everything runs on the event loops under the engine lock, except the sending itself: each replica's connection pulls
// bytes from its [repl.Outlet] outside the lock. Start reading at Primary.Synchronize and Primary.Feed.
package primary
