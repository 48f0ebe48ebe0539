// Package clients holds the commands about the client's own connection and about those of others: PING, ECHO, AUTH,
// HELLO, QUIT, the container CLIENT, and COMMAND, with which a client learns what it may send.
//
// They do not touch data. The data server has all of them, and a sentinel those flagged SentinelToo. The logic of
// killing, pausing and unblocking clients is in session.Front and its Owner; the commands here only parse arguments and
// call it.
//
// Start reading at Commands.
package clients
