// Package console is valkey-cli. It runs a single command, an interactive dialogue, or one of the special modes that
// scan, monitor, bulk-load or dump a server. Its output uses Valkey's formats, since scripts parse them.
//
//   - Main reads the command line (settings.go) and chooses what to do (main.go).
//   - A session (session.go) sends commands and tracks their effect on the connection: the database, transactions,
//     subscriptions, the protocol version.
//   - A dialogue (dialogue.go) reads lines from a user, with hints and completion, or from a pipe.
//
// Server data reaches a terminal only through package reply, which lets no control character through.
package console
