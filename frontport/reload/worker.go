package reload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"valkey/frontport"
)

// worker is one running frontport.Serve, in this process or in a child.
type worker struct {
	pid int
	// give sends the worker an order. It never blocks, and any goroutine may call it.
	give func(order)
	// renew passes on the settings of a later reload. A worker that cannot follow them drains.
	renew func(Settings)
	kill  func()
	ended chan struct{}
	// failure is the error with which the worker ended. It is set before ended is closed.
	failure error
}

func (w *worker) hasEnded() bool {
	select {
	case <-w.ended:
		return true
	default:
		return false
	}
}

// serveHere starts a worker in this process. The end of ctx kills it.
func serveHere(ctx context.Context, options Options, port frontport.Options, listeners []net.Listener) *worker {
	ctx, kill := context.WithCancel(ctx)
	orders := make(chan frontport.Order, 2) // There is space for one Retire and one Drain; any further order is a repeat.
	port.Orders = orders
	pass := func(o frontport.Order) {
		select {
		case orders <- o:
		default:
		}
	}
	w := &worker{pid: os.Getpid(), kill: kill, ended: make(chan struct{})}
	w.give = func(o order) {
		switch {
		case o == retire:
			pass(frontport.Retire)
		case o == drain, o == stop && port.DrainOver > 0:
			pass(frontport.Drain)
		case o == stop:
			kill()
		}
	}
	port.Renewed = new(atomic.Pointer[frontport.Access])
	w.renew = func(s Settings) {
		access, err := options.Access(s)
		if err != nil {
			port.Log.Info().Err(err).Msg("This former process cannot follow the reload, and drains")
			pass(frontport.Drain)
			return
		}
		port.Renewed.Store(&access)
	}
	go func() { // The goroutine ends with ctx at the latest.
		w.failure = frontport.Serve(ctx, port, listeners...)
		close(w.ended)
		debug.FreeOSMemory() // The parent process lives on, and allocates too little to trigger a garbage collection.
	}()
	return w
}

// startChild starts a worker in a new process. kind is the value of childVariable. The end of ctx kills it.
func (p *Process) startChild(ctx context.Context, s Settings, kind string) (*worker, channel, error) {
	near, far, err := newChannel()
	if err != nil {
		return nil, channel{}, err
	}
	defer far.Close()
	ctx, kill := context.WithCancel(ctx)
	cmd := exec.CommandContext(ctx, p.program)
	cmd.Args = slices.Concat(os.Args[:1], s.Args)
	cmd.Env = append(slices.Clone(s.Env), childVariable+"="+kind)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.ExtraFiles = []*os.File{far}
	err = near.sendSockets(p.listening)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		kill()
		return nil, channel{}, errors.Join(err, near.Close())
	}
	w := &worker{pid: cmd.Process.Pid, give: near.give, renew: near.renew, kill: kill, ended: make(chan struct{})}
	go func() { // The goroutine ends when the child exits.
		defer kill()
		w.failure = cmd.Wait()
		_ = near.Close() // The child has exited, so no order can be lost.
		close(w.ended)
	}()
	return w, near, nil
}

// startSuccessor returns a child that waits for the order to accept, and the sockets that it listens on. A child that
// is not ready in time, or before stopping ends, is killed.
func (p *Process) startSuccessor(ctx, stopping context.Context, s Settings, kind string) (*worker, sockets, error) {
	w, c, err := p.startChild(ctx, s, kind)
	if err != nil {
		return nil, nil, fmt.Errorf("the new process cannot be started: %w", err)
	}
	defer context.AfterFunc(stopping, w.kill)()
	late := time.AfterFunc(p.patience, w.kill)
	listening, err := c.receiveSockets()
	if err != nil {
		<-w.ended // The child has ended, or is about to be killed.
	}
	switch {
	case !late.Stop():
		err = fmt.Errorf("the new process has not learned the primary from a sentinel within %v", p.patience)
	case stopping.Err() != nil:
		err = errStopping
	case err != nil:
		err = fmt.Errorf("the new process has ended before it was ready (%w); the log has its message",
			cmp.Or(w.failure, err))
	default:
		return w, listening, nil
	}
	listening.close()
	<-w.ended
	return nil, nil, err
}

var errStopping = errors.New("the front port is shutting down")

// programPath returns the path by which the program was started, so that a reload follows a symbolic link that has been
// pointed at a new release. A supervisor may give a process any name, so the path has to lead to the running file.
func programPath() string {
	resolved, _ := os.Executable() // Without /proc this is empty, and only os.Args[0] is left.
	called, err := exec.LookPath(os.Args[0])
	if err != nil {
		return resolved
	}
	found, _ := os.Stat(called)
	running, err := os.Stat(resolved)
	if err == nil && !os.SameFile(found, running) {
		return resolved
	}
	return called
}
