package traffic

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/testenv"
)

// ErrNoRedisPy says that the library is not installed.
var ErrNoRedisPy = errors.New("no Python has redis-py (apt-get install python3-redis)")

// stuckAfter ends a request for good, since redis-py has no timeout. By then the harness has reported a stall.
const stuckAfter = 3 * testenv.Patience

// RedisPy is a Python process that sends a harness's commands through redis-py. It reads each request as a line of
// JSON, and answers with a line that has a reply or an error.
type RedisPy struct {
	process  *exec.Cmd
	requests io.WriteCloser
	replies  *json.Decoder
	// askedAt is when the pending request was sent, or nil if none is pending.
	askedAt atomic.Pointer[time.Time]
}

// FindRedisPy returns a Python that has the library, or [ErrNoRedisPy].
func FindRedisPy() (string, error) {
	pythons := []string{"python3", python}
	hasLibrary := func(python string) bool { return exec.Command(python, "-c", "import redis.cluster").Run() == nil }
	i := slices.IndexFunc(pythons, hasLibrary)
	if i < 0 {
		return "", ErrNoRedisPy
	}
	return pythons[i], nil
}

// StartRedisPy runs Python with args. The function start decides on which host.
func StartRedisPy(start func(*exec.Cmd) error, args ...string) (*RedisPy, error) {
	program, err := FindRedisPy()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	p := &RedisPy{process: cmd, requests: in, replies: json.NewDecoder(out)}
	p.replies.UseNumber()
	return p, start(cmd)
}

// Do sends one request.
func (p *RedisPy) Do(commands ...[]any) (any, error) {
	var answer struct {
		Reply any
		Error string
	}
	stuck := time.AfterFunc(stuckAfter, func() { _ = p.process.Process.Kill() })
	defer stuck.Stop()
	p.askedAt.Store(new(time.Now()))
	defer p.askedAt.Store(nil)
	if err := json.NewEncoder(p.requests).Encode(Texts(commands)); err != nil {
		return nil, err
	}
	if err := p.replies.Decode(&answer); err != nil || answer.Error != "" {
		return nil, errors.Join(err, errors.New(answer.Error))
	}
	return answer.Reply, nil
}

// Interrupt sends SIGUSR1 if a request has been pending for over limit, and reports that. Any goroutine may call it.
func (p *RedisPy) Interrupt(limit time.Duration) bool {
	at := p.askedAt.Load()
	return at != nil && time.Since(*at) > limit && p.process.Process.Signal(syscall.SIGUSR1) == nil
}

// Close ends the process, by closing its input.
func (p *RedisPy) Close() {
	_ = p.requests.Close()
	_ = p.process.Wait()
}

// Texts returns the words of commands as strings.
func Texts(commands [][]any) (all [][]string) {
	for _, command := range commands {
		var words []string
		for _, word := range command {
			words = append(words, fmt.Sprint(word))
		}
		all = append(all, words)
	}
	return all
}
