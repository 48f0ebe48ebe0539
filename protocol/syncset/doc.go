// Package syncset defines the messages between sentinels and data servers in strict mode, and their text forms. It
// holds no rules. docs/reference/durability.md describes the mode, and package sentinel/monitor/insync defines the
// terms. In short:
//
//   - A set is an in-sync set: a primary and the replicas that must have a write before it is acknowledged. The primary
//     writes each new set into the replication stream, as a record.
//   - A claim gives one group of sentinels the right to issue sets. A pledge is a server's acceptance of a claim.
//   - A stake is the position of a server's last write under a set, which it may be the only one to have.
//
// A sentinel sends "SLAVEOF SYNC <word>", where the word is an [Order], and gets a [Report] as a bulk string. It uses
// that command because its ACL user may already run it. A word is never a number, so a server that does not know the
// form refuses it as an invalid port and changes nothing.
//
// The text of a [Set] is also stored in streams and files, so its format must never change.
package syncset
