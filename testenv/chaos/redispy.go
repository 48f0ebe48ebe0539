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

	"valkey/testenv/chaos/lab"
)

var errNoRedisPy = errors.New("no Python has redis-py (apt-get install python3-redis)")

// redisPy is a Python process on the clients' host. It reads a request and writes its reply as a line of JSON each.
type redisPy struct {
	process  *exec.Cmd
	requests io.WriteCloser
	replies  *json.Decoder
	askedAt  atomic.Pointer[time.Time] // of the request that is unanswered; nil without one
}

// startRedisPy runs a program that uses the library.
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
	// Without a timeout the library can wait for ever. By this time the run has been found to stall.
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
	_ = p.requests.Close() // which ends the process
	_ = p.process.Wait()
}
