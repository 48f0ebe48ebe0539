// Package members keeps the list of a strict cluster's members in the ledger, and repairs the servers' view of it.
//
// The [Registrar] records which shard a fleet is, and the node ID and address of each server that has been in its
// in-sync set. A [Directory] collects the recorded servers of one cluster that are running. The [Introducer] sends that
// list to every server, together with the server's shard:
//
//	a server that                     then
//	has lost its slot map             serves no key, and as the primary writes a new map for the recorded shard
//	does not reach a listed node      meets it at the listed address
//	has the ID of a listed node       draws a new ID
//
// The records also let package observe recognize a server that has another shard's address (observe/displaced.go).
//
// Repairs only add. A shard that the sentinels have been told to forget stays on the bus, and keeps serving.
package members
