package console

import (
	"bufio"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/frontend/resp"
	"valkey/internal/textfile"
)

// pipe implements --pipe: it sends the commands on standard input, and counts the replies. The reply to a final ECHO of
// a random string marks the end.
func (s *session) pipe() error {
	last := rand.Text()
	sent := make(chan error, 1)
	go func() { sent <- s.pour(last) }() // The goroutine ends with the input or the connection.
	var replies, errs atomic.Int64
	answered := make(chan error, 1)
	go func() { // The goroutine ends with the last reply or the connection.
		for {
			v, err := s.conn.Reply()
			if err != nil || v.Kind == resp.KindBulk && v.Str == last {
				answered <- err
				return
			}
			replies.Add(1)
			if v.IsError() {
				errs.Add(1)
				fmt.Fprintln(s.errs, v.Str)
			}
		}
	}()
	limit, waiting := time.Duration(s.set.pipeTimeout)*time.Second, false
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	seen, since := int64(0), time.Now()
	for {
		select {
		case err := <-sent:
			if err != nil {
				return options.Sayf("Error writing to the server: %s", client.Explain(err))
			}
			waiting, since = true, time.Now()
		case err := <-answered:
			if err != nil {
				return options.Sayf("Error reading replies from server: %s", client.Explain(err))
			}
			fmt.Fprintln(s.out, "Last reply received from server.")
			return s.pipeResult(errs.Load(), replies.Load())
		case now := <-tick.C:
			if n := replies.Load(); n != seen {
				seen, since = n, now
			}
			if waiting && limit > 0 && now.Sub(since) > limit {
				fmt.Fprintf(s.errs, "No replies for %d seconds: exiting.\n", s.set.pipeTimeout)
				return s.pipeResult(errs.Load()+1, replies.Load())
			}
		}
	}
}

// pour copies standard input to the server, and then sends an ECHO of last. The ECHO begins on a new line, in case the
// input lacks a final newline.
func (s *session) pour(last string) error {
	in := bufio.NewReader(textfile.NewReader(os.Stdin))
	if err := s.copyInline(in); err != nil {
		return err
	}
	if err := copyWithoutNotes(s.conn.Conn, in); err != nil {
		return err
	}
	fmt.Fprintln(s.out, "All data transferred. Waiting for the last reply...")
	_, err := fmt.Fprintf(s.conn.Conn, "\r\n*2\r\n$4\r\nECHO\r\n$%d\r\n%s\r\n", len(last), last)
	return err
}

const byteOrderMark = "\ufeff"

// copyInline copies inline commands, dropping comments and byte order marks. It stops at the first command in RESP,
// since after that a line that begins with # may be part of a value.
func (s *session) copyInline(in *bufio.Reader) error {
	out := bufio.NewWriter(s.conn.Conn)
	warned := false
	for number := 1; ; number++ {
		if in.Buffered() == 0 { // Flush first, since the next read may block.
			if err := out.Flush(); err != nil {
				return err
			}
		}
		if next, _ := in.Peek(1); len(next) > 0 && next[0] == byteOrderMark[0] { // The next Peek reports any error.
			if start, _ := in.Peek(len(byteOrderMark)); string(start) == byteOrderMark {
				_, _ = in.Discard(len(byteOrderMark)) // Discarding buffered bytes cannot fail.
			}
		}
		if next, err := in.Peek(1); errors.Is(err, io.EOF) || err == nil && next[0] == '*' {
			return out.Flush()
		} else if err != nil {
			return err
		}
		line, err := in.ReadString('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if !warned && mayBeMisread(line) {
			warned = true
			fmt.Fprintf(s.errs, "Line %d: %s\n", number, textfile.Suspect(strings.TrimRight(line, "\r\n")))
		}
		if isComment(line) {
			continue
		}
		if _, err := out.WriteString(line); err != nil {
			return err
		}
	}
}

// mayBeMisread reports whether an inline command has a stray carriage return, a NUL, or a suspect character in its
// name. Such characters elsewhere are usually data.
func mayBeMisread(line string) bool {
	line = strings.TrimRight(line, "\r\n")
	name, _, _ := strings.Cut(line, " ")
	return strings.ContainsAny(line, "\r\x00") || textfile.Suspect(name) != ""
}

func (s *session) pipeResult(errs, replies int64) error {
	fmt.Fprintf(s.out, "errors: %d, replies: %d\n", errs, replies)
	if errs > 0 {
		return errFailed
	}
	return nil
}
