package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"time"

	"valkey/testenv/lab"
)

var errNoRedisPy = errors.New("no Python has redis-py (apt-get install python3-redis)")

// redisPy is a Python process that runs redis-py on the clients' host. It reads each request as a line of JSON, and
// writes each reply the same way.
type redisPy struct {
	process  *exec.Cmd
	requests io.WriteCloser
	replies  *json.Decoder
	// askedAt is when the pending request was sent, or nil if none is pending.
	askedAt atomic.Pointer[time.Time]
}

// startRedisPy runs program, Python source that uses redis-py, on host h.
func startRedisPy(h *lab.Host, program string, args ...string) (*redisPy, error) {
	pythons := []string{"python3", "/usr/bin/python3"}
	hasLibrary := func(python string) bool { return exec.Command(python, "-c", "import redis.cluster").Run() == nil }
	i := slices.IndexFunc(pythons, hasLibrary)
	if i < 0 {
		return nil, errNoRedisPy
	}
	cmd := exec.Command(pythons[i], append([]string{"-c", program}, args...)...)
	cmd.Stderr = os.Stderr
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	p := &redisPy{process: cmd, requests: in, replies: json.NewDecoder(bufio.NewReader(out))}
	p.replies.UseNumber()
	return p, h.Run(cmd)
}

func (p *redisPy) do(commands ...[]any) (any, error) {
	var answer struct {
		Reply any
		Error string
	}
	// redis-py has no timeout and can wait forever. By the time this timer fires, the run has already been reported as
	// stalled.
	stuck := time.AfterFunc(2*recoveryMax, func() { _ = p.process.Process.Kill() })
	defer stuck.Stop()
	p.askedAt.Store(new(time.Now()))
	defer p.askedAt.Store(nil)
	if err := json.NewEncoder(p.requests).Encode(texts(commands)); err != nil {
		return nil, err
	}
	if err := p.replies.Decode(&answer); err != nil || answer.Error != "" {
		return nil, errors.Join(err, errors.New(answer.Error))
	}
	return answer.Reply, nil
}

func (p *redisPy) close() {
	_ = p.requests.Close() // Closing its stdin ends the process.
	_ = p.process.Wait()
}
