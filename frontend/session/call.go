package session

import (
	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/internal/integer"
)

// Call is one command being executed: what a handler sees. It is valid until the handler returns.
type Call struct {
	Front  *Front
	Client *Client
	Cmd    *command.Decl
	Argv   [][]byte // Argv[0] is the command's name; valid only during the batch
	Reply  *resp.Writer

	Size    int   // length of the request on the wire
	StartNs int64 // Clock.Monotonic when the command began
	Failed  bool  // the command replied with an error; errors of nested commands do not count

	pushes   bool      // the reply consists of push messages, which CLIENT REPLY OFF does not suppress
	redacted redaction // arguments that must not be logged
}

// redaction is a bit set of argument indexes. The top bit stands for all indexes from redactionTop on.
type redaction uint64

const redactionTop = 63

func (r *redaction) add(i int)     { *r |= 1 << min(i, redactionTop) }
func (r redaction) has(i int) bool { return r&(1<<min(i, redactionTop)) != 0 }

// Handler runs a command. It writes exactly one reply and returns nil, or writes nothing and returns an error, which
// dispatch writes and counts. It never locks, logs, reads the clock or keeps an argument.
type Handler = func(*Call) error

// Command is a declaration with its handler.
type Command = command.Command[Handler]

// Arg returns argument i.
func (c *Call) Arg(i int) []byte { return c.Argv[i] }

// Int parses argument i as a 64-bit integer.
func (c *Call) Int(i int) (int64, error) {
	n, ok := integer.Parse(c.Argv[i])
	if !ok {
		return 0, ErrNotInteger
	}
	return n, nil
}

// Is reports whether argument i equals word, ignoring case. word must be in lower case.
func (c *Call) Is(i int, word string) bool { return EqualFold(c.Argv[i], word) }

// EqualFold reports whether b equals word, ignoring ASCII case. word must be in lower case.
func EqualFold(b []byte, word string) bool {
	if len(b) != len(word) {
		return false
	}
	for i := range b {
		ch := b[i]
		if 'A' <= ch && ch <= 'Z' {
			ch += 'a' - 'A'
		}
		if ch != word[i] {
			return false
		}
	}
	return true
}

// Redact keeps argument i out of every log: the command log, MONITOR, crash output.
func (c *Call) Redact(i int) { c.redacted.add(i) }

// Redacted reports whether argument i is kept out of logs.
func (c *Call) Redacted(i int) bool { return c.redacted.has(i) }

// Pushes reports whether the reply consists of push messages, as SUBSCRIBE's does with one for each channel.
func (c *Call) Pushes() bool { return c.pushes }

// MayBlock is false where a command must answer at once instead of waiting: inside EXEC, and for a client that replays
// the replication stream or the AOF, which a wait would stall.
func (c *Call) MayBlock() bool { return !c.Client.DenyBlocking && !c.Client.Replays }
