// Package syncset is what sentinels and data servers say to each other in strict mode: sets, claims, positions, and
// their text forms. It holds no rules. docs/durability.md describes the mode.
//
// A sentinel sends "SLAVEOF SYNC <word>", where the word is an [Order], and gets a [Report] as a bulk string. It uses
// that command because its ACL user may already run it. A word is never a number, so a server that does not know the
// form refuses it as an invalid port and changes nothing.
//
// The text of a [Set] is also stored in streams and files, so it never changes.
package syncset
