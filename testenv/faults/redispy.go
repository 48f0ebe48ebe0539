package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"valkey/testenv/lab"
	"valkey/testenv/traffic"
)

//go:embed testdata/cluster.py
var redisPyProgram string

// redisPy makes the cluster client of redis-py a [traffic.Library], by a process that runs many calls at once.
type redisPy struct {
	process *exec.Cmd
	// ended is closed when no more answers come.
	ended chan struct{}

	mu       sync.Mutex
	requests *json.Encoder
	lastID   int
	waiting  map[int]chan pythonAnswer
}

type pythonRequest struct {
	ID          int
	Call        string
	Keys        []string
	Job         string
	WaitSeconds float64
}

type pythonAnswer struct {
	ID         int
	Values     []int64
	Job, Error string
}

// startRedisPy runs a Python on a host, for so many calls at once. Its errors go to redis-py.log in the host's folder.
func startRedisPy(python string, h *lab.Host, addrs []string, threads int) (*redisPy, error) {
	log, err := os.Create(h.Path("redis-py.log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(python, "-c", redisPyProgram)
	cmd.Env = append(os.Environ(), "NODES="+strings.Join(addrs, " "), "PASSWORD="+password,
		fmt.Sprint("TIMEOUT_SECONDS=", advisedTimeout.Seconds()), "SCRIPT="+traffic.IncrementScript,
		fmt.Sprint("THREADS=", threads))
	cmd.Stderr = log
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	if err := h.Run(cmd); err != nil {
		return nil, err
	}
	p := &redisPy{
		process: cmd, ended: make(chan struct{}), requests: json.NewEncoder(in), waiting: map[int]chan pythonAnswer{},
	}
	go p.deliver(out) // It ends with the process.
	return p, nil
}

func (p *redisPy) deliver(out io.Reader) {
	defer close(p.ended)
	answers := json.NewDecoder(out)
	for {
		var answer pythonAnswer
		if answers.Decode(&answer) != nil {
			return
		}
		p.mu.Lock()
		p.waiting[answer.ID] <- answer
		delete(p.waiting, answer.ID)
		p.mu.Unlock()
	}
}

func (p *redisPy) send(request pythonRequest) (<-chan pythonAnswer, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.lastID++
	request.ID = p.lastID
	p.waiting[request.ID] = make(chan pythonAnswer, 1)
	return p.waiting[request.ID], p.requests.Encode(request)
}

func (p *redisPy) call(ctx context.Context, request pythonRequest) (answer pythonAnswer, err error) {
	answered, err := p.send(request)
	if err != nil {
		return answer, err
	}
	select {
	case <-ctx.Done():
		return answer, ctx.Err()
	case <-p.ended:
		return answer, errors.New("the program has ended; see redis-py.log")
	case answer = <-answered:
	}
	if answer.Error != "" {
		return answer, errors.New(answer.Error)
	}
	return answer, nil
}

func (p *redisPy) Close() error {
	err := p.process.Process.Kill()
	<-p.ended
	_ = p.process.Wait() // It reports the signal.
	return err
}

func (p *redisPy) increment(ctx context.Context, call string, keys []string) ([]int64, error) {
	answer, err := p.call(ctx, pythonRequest{Call: call, Keys: keys})
	return answer.Values, err
}

func (p *redisPy) Incr(ctx context.Context, keys []string) ([]int64, error) {
	return p.increment(ctx, "incr", keys)
}

func (p *redisPy) Pipeline(ctx context.Context, keys []string) ([]int64, error) {
	return p.increment(ctx, "pipeline", keys)
}

func (p *redisPy) Transaction(ctx context.Context, keys []string) ([]int64, error) {
	return p.increment(ctx, "transaction", keys)
}

func (p *redisPy) Script(ctx context.Context, keys []string) ([]int64, error) {
	return p.increment(ctx, "script", keys)
}

func (p *redisPy) Push(ctx context.Context, key, job string) error {
	_, err := p.call(ctx, pythonRequest{Call: "push", Keys: []string{key}, Job: job})
	return err
}

func (p *redisPy) Pop(ctx context.Context, key string, wait time.Duration) (string, error) {
	answer, err := p.call(ctx, pythonRequest{Call: "pop", Keys: []string{key}, WaitSeconds: wait.Seconds()})
	return answer.Job, err
}
