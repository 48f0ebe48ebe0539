package traffic

import (
	"fmt"
	"slices"
	"time"

	"valkey/testenv"
	"valkey/testenv/history"
)

// Sticky is a plain client that keeps its connection until a request fails, and only then looks for a server again. It
// repeats nothing.
type Sticky struct {
	// Find connects to a server. It gets the number of failures so far, and the last of them.
	Find func(failures int, last error) (*testenv.Client, error)
	// Limit is the timeout of each reply.
	Limit time.Duration

	conn     *testenv.Client
	failures int
	last     error
}

// Do is [Transact] on the client's connection.
func (s *Sticky) Do(commands ...[]any) (reply any, err error) {
	if s.conn == nil {
		s.conn, err = s.Find(s.failures, s.last)
	}
	if err == nil {
		reply, err = Transact(s.conn, s.Limit, commands...)
	} else {
		err = fmt.Errorf("%w: %w", history.ErrNotSent, err)
	}
	if err != nil {
		s.failures++
		s.last = err
		s.Close()
	}
	return reply, err
}

// Append is the request of a [Writer].
func (s *Sticky) Append(key, value string) error {
	_, err := s.Do([]any{"APPEND", key, value})
	return err
}

// Close ends the connection, if there is one.
func (s *Sticky) Close() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}

// Transact returns the reply to one command, or to several as a transaction.
func Transact(c *testenv.Client, limit time.Duration, commands ...[]any) (any, error) {
	if len(commands) > 1 {
		commands = slices.Concat([][]any{{"MULTI"}}, commands, [][]any{{"EXEC"}})
	}
	replies, err := Exchange(c, limit, commands...)
	if err != nil {
		return nil, err
	}
	return replies[len(replies)-1], nil
}
