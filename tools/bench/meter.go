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

// meter measures the CPU time that a server spends on a pipeline, however short.
type meter struct {
	pid int
	// dir is the server's working directory.
	dir    string
	client *testenv.Client
	// replies reads the replies to pipelines. Parsing them with client would take longer than the server needs to write
	// them.
	replies *bufio.Reader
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
	for part := range slices.Chunk(commands, 1<<20) { // In parts, since each Send has a timeout.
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

// awaitAsleep waits until no thread of the process is running. Until then its CPU clock lags by up to a scheduler tick,
// and work such as freeing memory may follow the reply.
func awaitAsleep(pid int) error {
	dir := fmt.Sprintf("/proc/%d/task/", pid)
	for {
		threads, err := os.ReadDir(dir)
		running := false
		for _, thread := range threads {
			stat, _ := os.ReadFile(dir + thread.Name() + "/stat") // On an error the thread has ended, so it is not running.
			running = running || runs(stat)
		}
		if !running {
			return err
		}
		// Go's timers take a millisecond. The only error, a signal, just shortens the sleep.
		_ = unix.Nanosleep(&unix.Timespec{Nsec: 20_000}, nil)
	}
}

// runs reports whether a thread's /proc stat file shows it as running. A thread with the lowest priority does not
// count, since on a busy machine it may wait long for a CPU.
func runs(stat []byte) bool {
	const niceAt = 15 // index of the nice value among the fields after the state
	_, rest, ok := bytes.Cut(stat, []byte(") R "))
	return ok && string(bytes.Fields(rest)[niceAt]) != "19"
}
