package console

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"time"

	"valkey/cli/reply"
	"valkey/frontend/resp"
)

// errReply reports a reply that does not have the expected shape.
var errReply = errors.New("unexpected reply from the server")

// ask runs a command, and turns an error reply into an error prefixed with what.
func (s *session) ask(what string, args ...string) (resp.Value, error) {
	v, err := s.conn.Do(args...)
	if err != nil {
		return v, s.lost(err)
	}
	if v.IsError() {
		return v, fmt.Errorf("%s: %s", what, v.Str)
	}
	return v, nil
}

// walk iterates over the keyspace with SCAN, and calls visit with each batch of keys. After every rounds batches it
// pauses for the -i interval. It reports stopped if Ctrl-C ended the scan early.
func (s *session) walk(rounds int, visit func(keys []string) error) (stopped bool, err error) {
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	defer signal.Stop(interrupts)
	cursor := "0"
	for round := 1; ; round++ {
		args := []string{"SCAN", cursor}
		if s.set.pattern != "" {
			args = append(args, "MATCH", s.set.pattern)
		}
		v, err := s.ask("SCAN error", append(args, "COUNT", strconv.Itoa(s.set.count))...)
		if err != nil {
			return false, err
		}
		if len(v.Elems) != 2 || v.Elems[1].Kind != resp.KindArray {
			return false, errReply
		}
		keys := make([]string, len(v.Elems[1].Elems))
		for i, key := range v.Elems[1].Elems {
			keys[i] = key.Str
		}
		if err := visit(keys); err != nil {
			return false, err
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			return false, nil
		}
		pause := time.Duration(0)
		if round%rounds == 0 {
			pause = s.set.interval
		}
		select {
		case <-interrupts:
			return true, nil
		case <-time.After(pause):
		}
	}
}

// scan lists keys.
func (s *session) scan() error {
	_, err := s.walk(1, func(keys []string) error {
		var b []byte
		for _, key := range keys {
			if s.set.style.Form == reply.Human {
				b = resp.AppendQuoted(b, key)
			} else {
				b = s.set.style.Clean(b, key)
			}
			b = append(b, '\n')
		}
		_, err := s.out.Write(b)
		return err
	})
	return err
}

// progress tracks how many keys a scan of the whole keyspace has sampled, out of the total.
type progress struct {
	s       *session
	total   int64
	sampled int64
}

// sampledStep is the number of keys between two progress lines.
const sampledStep = 1_000_000

func (s *session) beginWalk(what string) (*progress, error) {
	v, err := s.ask("Couldn't determine DBSIZE", "DBSIZE")
	if err != nil {
		return nil, err
	}
	fmt.Fprintf(s.out, "\n# Scanning the entire keyspace to find %s keys as well as\n"+
		"# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec\n"+
		"# per 100 SCAN commands (not usually needed).\n\n", what)
	_, err = s.conn.Do("READONLY") // A cluster replica needs this. Other servers refuse it, harmlessly.
	if err != nil {
		return nil, s.lost(err)
	}
	return &progress{s: s, total: v.Int}, nil
}

func (p *progress) percent() float64 { return 100 * float64(p.sampled) / float64(max(p.total, 1)) }

func (p *progress) count() {
	p.sampled++
	if p.sampled%sampledStep == 0 {
		fmt.Fprintf(p.s.out, "[%05.2f%%] Sampled %d keys so far\n", p.percent(), p.sampled)
	}
}

func (p *progress) summary(stopped bool) {
	fmt.Fprint(p.s.out, "\n-------- Summary --------\n\n")
	if stopped {
		fmt.Fprintf(p.s.out, "[%05.2f%%] ", p.percent())
	}
	fmt.Fprintf(p.s.out, "Sampled %d keys in the keyspace!\n", p.sampled)
}

// each pipelines command(i) for every index i of keys, and returns the replies in order. A nil command is skipped, and
// gets a null reply.
func (s *session) each(keys []string, command func(i int) []string) ([]resp.Value, error) {
	sent := make([]bool, len(keys))
	for i := range keys {
		if args := command(i); args != nil {
			s.conn.Queue(args...)
			sent[i] = true
		}
	}
	if err := s.conn.Flush(); err != nil {
		return nil, s.lost(err)
	}
	replies := make([]resp.Value, len(keys))
	for i := range keys {
		replies[i].Kind = resp.KindNull
		if !sent[i] {
			continue
		}
		v, err := s.conn.Reply()
		if err != nil {
			return nil, s.lost(err)
		}
		replies[i] = v
	}
	return replies, nil
}
