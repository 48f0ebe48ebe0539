package session

import (
	"bytes"
	"fmt"
	"strings"

	"valkey/frontend/command"
	"valkey/frontend/resp"
)

// Wire errors: the text after the dash, equal to Valkey's to the byte. Handlers return them; dispatch writes and
// counts them.
const (
	ErrSyntax       = resp.Error("ERR syntax error")
	ErrNotInteger   = resp.Error("ERR value is not an integer or out of range")
	ErrNoAuth       = resp.Error("NOAUTH Authentication required.")
	ErrWrongPass    = resp.Error("WRONGPASS invalid username-password pair or user is disabled.")
	ErrMaxClients   = resp.Error("ERR max number of clients reached")
	ErrTimeoutInt   = resp.Error("ERR timeout is not an integer or out of range")
	ErrTimeoutNeg   = resp.Error("ERR timeout is negative")
	ErrTimeoutRange = resp.Error("ERR timeout is out of range")
	ErrUnblocked    = resp.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK")
	errNoKey        = resp.Error("NOPERM No permissions to access a key")
	errNoChannel    = resp.Error("NOPERM No permissions to access a channel")
	errNoDatabase   = resp.Error("NOPERM No permissions to access database")
)

// Errorf returns a wire error with the code ERR. Arguments of type []byte are cut at their first NUL, like Valkey's C
// strings. Line ends would break the reply, so they are trimmed from the end and otherwise become spaces.
func Errorf(format string, args ...any) resp.Error {
	for i, a := range args {
		if b, ok := a.([]byte); ok {
			args[i] = beforeZero(b)
		}
	}
	return resp.Error("ERR " + lineEnds.Replace(strings.TrimRight(fmt.Sprintf(format, args...), "\r\n")))
}

// lineEnds works on bytes: what a client sends need not be UTF-8.
var lineEnds = strings.NewReplacer("\r", " ", "\n", " ")

func beforeZero(b []byte) []byte {
	b, _, _ = bytes.Cut(b, []byte{0})
	return b
}

// ErrArity is the reply to a call of a command with the wrong number of arguments.
func ErrArity(cmd *command.Decl) resp.Error {
	return Errorf("wrong number of arguments for '%s' command", cmd.FullName)
}

// ErrSubcommand is the reply to a subcommand or argument form that its container does not know.
func ErrSubcommand(container string, sub []byte) resp.Error {
	return Errorf("unknown subcommand '%s'. Try %s HELP.", clip(sub), strings.ToUpper(container))
}

// ErrSubcommandSyntax is the reply to an unknown subcommand of a command that parses its subcommands itself, such as
// DEBUG. It is also the reply to a wrong number of arguments that the declared arity cannot rule out.
func (c *Call) ErrSubcommandSyntax() resp.Error {
	return Errorf("unknown subcommand or wrong number of arguments for '%s'. Try %s HELP.", clip(c.Argv[1]),
		strings.ToUpper(string(c.Argv[0])))
}

// errSubscribed refuses a command of a client that has subscribed, and speaks RESP2.
func errSubscribed(cmd *command.Decl) resp.Error {
	return Errorf("Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this "+
		"context", cmd.FullName)
}

// errDenied tells a client which permission it lacks.
func errDenied(permission string) resp.Error { return resp.Error("NOPERM " + permission) }

// ErrUnknown names an unknown command with the beginning of its arguments, each quoted and the whole bounded to 128
// bytes.
func ErrUnknown(argv [][]byte) resp.Error {
	var b strings.Builder
	for _, a := range argv[1:] {
		if b.Len() >= errorTextMax {
			break
		}
		fmt.Fprintf(&b, "'%s' ", beforeZero(a[:min(len(a), errorTextMax-b.Len())]))
	}
	return Errorf("unknown command '%s', with args beginning with: %s", clip(argv[0]), b.String())
}

func clip(b []byte) []byte { return b[:min(len(b), errorTextMax)] }

// ErrUncommitted replaces a reply that strict mode withheld for a write that the replicas then did not confirm.
const ErrUncommitted = resp.Error("UNCOMMITTED The replicas have not confirmed the command: its outcome is unknown")
