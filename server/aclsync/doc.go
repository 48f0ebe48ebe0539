// Package aclsync replicates ACL users from a primary to its replicas (replicate-acl), and provides a digest by which
// others can tell whether two servers have the same users.
//
// # Users travel beside the stream
//
// A primary sends all its users, as the text of an ACL file, at the start of each replication stream and after each
// batch that has changed a user. The message is sent between two commands of the stream, but does not advance the
// offset and enters no backlog, snapshot or AOF. So full syncs, partial resyncs and chains need no separate rule, and a
// replica that has not announced support for the message never sees a password hash.
//
// A change also adds a PING to the stream, after the message. A replica saves the users before it continues, so a
// replica that acknowledges the PING has them. That is what WAIT, FAILOVER and strict mode wait for.
//
// Roles are lines of the same text. A replica that has not announced support for roles gets each user with the
// selectors of its roles instead. Its users then have the same permissions, and the same digest.
//
// # The digest
//
// INFO shows a digest of the users, which the sentinels compare. The digest is keyed, since otherwise anyone who reads
// it could test password guesses. A replica learns its primary's key in the handshake, and keeps it when it is
// promoted.
package aclsync
