package link

import (
	"errors"
	"fmt"
	"math"

	"valkey/frontend/resp"
	"valkey/store/envelope"
)

// Command is a command of the stream.
type Command struct {
	// Argv is nil for a blank line, which counts towards the offset but does nothing.
	Argv [][]byte
	// Size is the command's length in the stream, in bytes.
	Size int
}

// Batch is the complete commands that were received together.
type Batch struct {
	// Raw is the encoding of Commands. Its length is the sum of their sizes.
	Raw      []byte
	Commands []Command
	// Pending is the number of bytes received after Raw, usually the start of another command.
	Pending int
	// Received is how many bytes came over the link for this batch. It is less than len(Raw) if the link is compressed.
	Received int

	// Waited is set if the link blocked before this batch arrived, which has let the process's other goroutines run.
	Waited bool
}

// streamLimits lifts the parser's limits: the primary has accepted these commands, so this server's limits do not
// apply.
var streamLimits = resp.Limits{BulkMax: math.MaxInt - bufferBytes}

// errInline reports an inline command. A primary never sends one, so the parser has lost its position in the stream.
var errInline = &StreamError{errors.New("a command that is a plain line")}

// StreamError reports that the primary's stream cannot be parsed. The replica must not resume from its offset after
// that.
type StreamError struct{ err error }

func (e *StreamError) Error() string { return fmt.Sprintf("the stream is corrupt: %s", e.err) }

// Unwrap returns the cause.
func (e *StreamError) Unwrap() error { return e.err }

// stream parses the primary's commands from an input.
type stream struct {
	in     *input
	lend   func(head, n int) (buf []byte, giveBack func()) // see Options
	parser resp.Parser
	batch  Batch
	// argv holds the arguments of all commands of the batch.
	argv [][]byte
	// ends[i] is the index in argv at which the arguments of command i end.
	ends []int

	// mayBePacked is set if compression was offered, until the stream's first byte shows whether the primary uses it.
	mayBePacked bool
}

// next waits for at least one complete command, and returns all that have arrived. The bytes are valid until the next
// call.
func (s *stream) next() (*Batch, error) {
	s.in.take(len(s.batch.Raw))
	s.batch = Batch{Commands: s.batch.Commands[:0]}
	for {
		if b := s.in.unread(); s.mayBePacked && len(b) > 0 {
			s.mayBePacked = false
			if b[0] == envelope.Magic[0] { // No command begins with this byte.
				s.in.unpack()
			}
		}
		n, err := s.parse()
		if n > 0 { // Commands that precede an error are still returned.
			s.batch.Raw = s.in.unread()[:n:n]
			s.batch.Pending, s.batch.Received = len(s.in.unread())-n, n
			if s.in.unpacked != nil {
				s.batch.Received = s.in.unpacked.Received()
			}
			return &s.batch, nil
		}
		if err != nil {
			return nil, err
		}
		s.borrow()
		switch err := s.in.fill(s.parser.Want()); {
		case errors.Is(err, envelope.ErrDamaged), errors.Is(err, envelope.ErrUnknown):
			return nil, &StreamError{err}
		case err != nil:
			return nil, err
		}
	}
}

// borrow moves the input into a buffer from Options.Lend if a big argument has just begun to arrive.
func (s *stream) borrow() {
	hasLoan := s.in.giveBack != nil && s.in.start == 0
	if s.lend == nil || hasLoan || s.parser.Want() <= bufferBytes || len(s.in.unread()) > bufferKept {
		return
	}
	if buf, giveBack := s.lend(s.parser.Parsed(), s.parser.Awaited()); buf != nil {
		s.in.move(buf, giveBack)
	}
}

// parse parses the complete commands in the input into s.batch, and returns their total length in bytes.
func (s *stream) parse() (n int, err error) {
	s.argv, s.ends = s.argv[:0], s.ends[:0]
	for buf := s.in.unread(); n < len(buf) && len(s.ends) < batchMax; {
		if c := buf[n]; c != '*' && c != '\n' && c != '\r' && s.parser.Parsed() == 0 {
			err = errInline
			break
		}
		argv, size, perr := s.parser.Next(buf[n:], s.argv, &streamLimits)
		if perr != nil {
			err = &StreamError{perr}
			break
		}
		if size == 0 {
			break
		}
		s.argv = argv
		s.ends = append(s.ends, len(argv))
		s.batch.Commands = append(s.batch.Commands, Command{Size: size})
		n += size
	}
	start := 0
	for i, end := range s.ends { // Slice argv only now, since appending may have moved it.
		s.batch.Commands[i].Argv = s.argv[start:end:end]
		start = end
	}
	return n, err
}
