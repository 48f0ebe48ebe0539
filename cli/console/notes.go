package console

import (
	"bufio"
	"bytes"
	"errors"
	"io"

	"valkey/frontend/resp"
	"valkey/internal/integer"
)

// pipeBufferBytes is how much of --pipe's input is read and sent at once.
const pipeBufferBytes = 64 << 10

// copyWithoutNotes copies a stream of commands, and drops any AOF annotations between them, which Valkey and our
// earlier releases would refuse. It parses at most a line at a time. Once it cannot parse the input, it copies the
// remainder unchanged and lets the server report the error.
func copyWithoutNotes(to io.Writer, from io.Reader) error {
	out := bufio.NewWriterSize(to, pipeBufferBytes)
	in := bufio.NewReaderSize(flushingReader{from, out}, pipeBufferBytes)
	for arguments, follows := int64(0), true; follows; {
		line, err := in.ReadSlice('\n')
		if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, bufio.ErrBufferFull) {
			return err
		}
		follows = err == nil
		if follows && arguments == 0 && resp.IsNote(line) {
			continue
		}
		if _, err := out.Write(line); err != nil {
			return err
		}
		switch {
		case !follows:
		case arguments > 0:
			arguments--
			if follows, err = forwardArgument(out, in, line); err != nil {
				return err
			}
		case line[0] == '*':
			arguments, follows = header(line, '*')
		}
	}
	if err := out.Flush(); err != nil {
		return err
	}
	_, err := io.Copy(to, in)
	return err
}

// header parses a RESP length line such as "$5", which must begin with kind.
func header(line []byte, kind byte) (n int64, ok bool) {
	n, ok = integer.Parse(bytes.TrimSuffix(line[1:], []byte("\r\n")))
	return n, ok && line[0] == kind && n >= 0
}

// forwardArgument copies the bulk string whose length header is line. It reports false if the header is invalid or the
// input ends early.
func forwardArgument(out *bufio.Writer, in *bufio.Reader, line []byte) (whole bool, err error) {
	n, ok := header(line, '$')
	if !ok {
		return false, nil
	}
	for n += int64(len("\r\n")); n > 0; {
		if _, err := in.Peek(1); errors.Is(err, io.EOF) {
			return false, nil
		} else if err != nil {
			return false, err
		}
		piece, _ := in.Peek(int(min(n, int64(in.Buffered())))) // Peeking at buffered bytes cannot fail.
		if _, err := out.Write(piece); err != nil {
			return false, err
		}
		_, _ = in.Discard(len(piece)) // Discarding buffered bytes cannot fail.
		n -= int64(len(piece))
	}
	return true, nil
}

// flushingReader flushes out before each read from in, so that no output is held back while the read blocks.
type flushingReader struct {
	in  io.Reader
	out *bufio.Writer
}

func (r flushingReader) Read(p []byte) (int, error) {
	if err := r.out.Flush(); err != nil {
		return 0, err
	}
	return r.in.Read(p)
}
