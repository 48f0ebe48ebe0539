// Package link manages a sentinel's connections to the servers that it watches and to the other sentinels. It opens and
// closes them on request, sends commands, and reports replies as events. It decides nothing.
//
// # What it promises
//
//   - No method of Links but Close blocks: not for name resolution, a dial, or a peer that does not read.
//   - Commands are pipelined, so a PING never waits for the reply to an earlier INFO. Replies come back in order, each
//     with the sequence number of its command.
//   - Each connection has limits on unsent bytes, outstanding replies and the size of a reply. A connection that
//     exceeds one is closed, which is reported like any other disconnect. Overlong text in a reply is truncated.
//   - Once Close has returned no goroutine is left.
//
// A connection has one of two roles. A command connection carries commands and their replies. A Pub/Sub connection is
// subscribed to the hello channel, and ends if the subscription, its last setup command, is refused. A server has both
// under one link number, which the owner chooses. Another sentinel has only a command connection, however many
// primaries the two have in common.
//
// Links belongs to one owner, whose calls never overlap. Events arrive on a channel that the owner drains. While it is
// full, connections stop reading, so a slow owner slows its peers down and nothing is lost.
//
// Where sentinels share a password, a connection between them runs TLS, and both ends prove that they know the password
// (login.go for the dialler, guest.go for the callee). legacy.go and seal.go implement the login of older releases.
//
// # Where to start
//
// links.go is the owner's API, and conn.go one connection. docs/adr/0011-sentinel-links.md says why no client library
// is used.
package link
