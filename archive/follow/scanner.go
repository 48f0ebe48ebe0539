package follow

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"valkey/internal/integer"
	"valkey/store/rdb"
)

// scanner reads the commands of a replication stream in pieces, so that a value of any size takes no memory.
type scanner struct {
	in *bufio.Reader
	// offset is that of the next byte.
	offset int64
	// head is the current command up to the end of its name, and arguments the number of words after that.
	head      []byte
	arguments int64
	// payload has the first bytes of the last command's third argument, which is the payload of a RESTORE.
	payload []byte
}

const (
	scanBytes       = 256 << 10
	nameBytesMax    = 4 << 10
	payloadArgument = 3
)

var errStream = errors.New("the primary sends something else than a replication stream")

// consumer gets the bytes that the stream has at an offset. They are valid only during the call.
type consumer func(offset int64, b []byte) error

func discard(int64, []byte) error { return nil }

func newScanner(from io.Reader, offset int64) *scanner {
	return &scanner{in: bufio.NewReaderSize(from, scanBytes), offset: offset}
}

// next begins a command, and returns its name. The caller must then call pass.
func (s *scanner) next() (name []byte, err error) {
	s.head = s.head[:0]
	words, err := s.count('*', s.addToHead)
	if err != nil {
		return nil, err
	}
	length, err := s.count('$', s.addToHead)
	if err != nil {
		return nil, err
	}
	if words == 0 || length > nameBytesMax {
		return nil, errStream
	}
	s.arguments = words - 1
	start := len(s.head)
	if err := s.word(length, s.addToHead); err != nil {
		return nil, err
	}
	return s.head[start:][:length], nil
}

func (s *scanner) addToHead(_ int64, b []byte) error {
	s.head = append(s.head, b...)
	return nil
}

// pass gives the whole current command to use.
func (s *scanner) pass(use consumer) error {
	if err := use(s.offset-int64(len(s.head)), s.head); err != nil {
		return err
	}
	s.payload = s.payload[:0]
	for i := range s.arguments {
		length, err := s.count('$', use)
		if err != nil {
			return err
		}
		if i+1 == payloadArgument {
			head, _ := s.in.Peek(int(min(length, rdb.PayloadHeadBytes))) // The next read fails if this does.
			s.payload = append(s.payload, head...)
		}
		if err := s.word(length, use); err != nil {
			return err
		}
	}
	return nil
}

// count reads a line with a number, such as "$5".
func (s *scanner) count(kind byte, use consumer) (int64, error) {
	line, err := s.in.ReadSlice('\n')
	if err != nil {
		return 0, err
	}
	n, ok := integer.Parse(bytes.TrimSuffix(line[1:], []byte("\r\n")))
	if !ok || line[0] != kind || n < 0 || n > 1<<60 {
		return 0, errStream
	}
	return n, s.give(line, use)
}

// word reads length bytes, and the end of their line.
func (s *scanner) word(length int64, use consumer) error {
	for left := length + int64(len("\r\n")); left > 0; {
		b, err := s.in.Peek(int(min(left, int64(max(s.in.Buffered(), 1)))))
		if err != nil {
			return err
		}
		if err := s.give(b, use); err != nil {
			return err
		}
		n, _ := s.in.Discard(len(b)) // They are buffered.
		left -= int64(n)
	}
	return nil
}

func (s *scanner) give(b []byte, use consumer) error {
	s.offset += int64(len(b))
	return use(s.offset-int64(len(b)), b)
}
