package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"valkey/internal/integer"
	"valkey/testenv"
)

// meter tells the CPU time that a server takes for a pipeline, however short.
type meter struct {
	pid     int
	dir     string // of the server
	client  *testenv.Client
	replies *bufio.Reader // of pipelines; the client would take longer to read them than the server to write them
}

func newMeter(srv *testenv.Server) (*meter, error) {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return nil, err
	}
	return &meter{pid: srv.PID(), dir: srv.Dir, client: c, replies: bufio.NewReaderSize(c.Conn(), 1<<20)}, nil
}

// call returns the reply to a command as text.
func (m *meter) call(words ...string) (string, error) {
	if err := m.client.Send(appendWords(nil, words)); err != nil {
		return "", err
	}
	reply, err := m.client.Read()
	if e, bad := reply.(testenv.Error); bad {
		err = fmt.Errorf("the server answered %s", e)
	}
	return fmt.Sprint(reply), err
}

// cost sends n commands, none of which may fail, and returns the CPU time until the server is idle again.
func (m *meter) cost(commands []byte, n int) (time.Duration, error) {
	before, err1 := testenv.CPUTime(m.pid)
	for part := range slices.Chunk(commands, 1<<20) { // each has a time limit
		if err := m.client.Send(part); err != nil {
			return 0, err
		}
	}
	if err := errors.Join(err1, m.client.Conn().SetReadDeadline(time.Now().Add(time.Minute))); err != nil {
		return 0, err
	}
	if err := skipReplies(m.replies, n); err != nil {
		return 0, err
	}
	err1 = awaitAsleep(m.pid)
	after, err2 := testenv.CPUTime(m.pid)
	return after - before, errors.Join(err1, err2)
}

// skipReplies reads n replies of RESP2, none of which may be an error.
func skipReplies(r *bufio.Reader, n int) error {
	for ; n > 0; n-- {
		line, err := r.ReadSlice('\n')
		if err != nil {
			return err
		}
		text := line[1 : len(line)-2]
		switch length, _ := integer.Parse(text); {
		case line[0] == '-':
			return fmt.Errorf("the server answered %s", text)
		case line[0] == '*' && length > 0:
			n += int(length)
		case line[0] == '$' && length >= 0:
			if _, err := r.Discard(int(length) + 2); err != nil {
				return err
			}
		}
	}
	return nil
}

// awaitAsleep waits until no thread of a process runs. Before that, its CPU clock lags by up to a tick of the
// scheduler, and work such as freeing may follow the reply.
func awaitAsleep(pid int) error {
	dir := fmt.Sprintf("/proc/%d/task/", pid)
	for {
		threads, err := os.ReadDir(dir)
		running := false
		for _, thread := range threads {
			stat, _ := os.ReadFile(dir + thread.Name() + "/stat") // a thread that has ended does not run
			running = running || runs(stat)
		}
		if !running {
			return err
		}
		_ = unix.Nanosleep(&unix.Timespec{Nsec: 20_000}, nil) // Go's timers take a millisecond; a signal only shortens it
	}
}

// runs reads the stat file of a thread. One with the lowest priority does not count: on a busy machine it waits long.
func runs(stat []byte) bool {
	const niceAt = 15 // among the fields behind the state
	_, rest, ok := bytes.Cut(stat, []byte(") R "))
	return ok && string(bytes.Fields(rest)[niceAt]) != "19"
}
