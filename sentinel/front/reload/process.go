package reload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"valkey/sentinel/front"
)

const (
	childVariable = "VALKEY_FRONT_CHILD" // It is set for a process that a reload has started.
	channelFD     = 3                    // Such a process finds its channel here.
)

// Options are what Run needs beside the front port's options.
type Options struct {
	Settings Settings // This process was started with them.
	// PasswordVariable names the only variable that decides how a front port reaches the sentinels.
	PasswordVariable string
	Socket           string // Ask connects to this path. It is empty if only SIGUSR2 reloads.
	Ready            func() // It tells the supervisor that the service runs. A child never calls it.
}

// Process is the running program, as the parent or as a child.
type Process struct {
	parent    *channel // It is nil in the parent.
	inherited sockets  // A child has got these, and Listen has not asked for them yet.
	listening sockets  // Listen has returned these.

	stops, reloads chan os.Signal
	program        string        // A reload starts this file.
	patience       time.Duration // The new process has so long to get ready.
}

// Begin takes the signals over. In a child it also receives the listening sockets.
func Begin() (*Process, error) {
	p := &Process{
		listening: sockets{}, stops: make(chan os.Signal, 2), reloads: make(chan os.Signal, 1),
		program: programPath(), patience: readyMax,
	}
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	signal.Notify(p.stops, syscall.SIGTERM, syscall.SIGINT)
	signal.Notify(p.reloads, syscall.SIGUSR2)
	if os.Getenv(childVariable) == "" {
		return p, nil
	}
	parent, err := openChannel(channelFD)
	if err == nil {
		p.parent = &parent
		p.inherited, err = parent.receiveSockets()
	}
	if err != nil {
		return nil, fmt.Errorf("cannot take the sockets of the running front port: %w", err)
	}
	return p, nil
}

// Listen is net.Listen for TCP, but returns the socket of the former process if that has listened there.
func (p *Process) Listen(network, address string) (net.Listener, error) {
	l, err := p.inherited.listen(network, address)
	if err != nil {
		return nil, err
	}
	if err := p.listening.add(network, address, l); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Run serves the listeners, which come from Listen. The parent returns when the service has stopped, and a child when
// its clients have left. The first SIGTERM or SIGINT drains if port.DrainOver is set, and the second stops at once.
func (p *Process) Run(ctx context.Context, o Options, port front.Options, listeners []net.Listener) error {
	p.inherited.close()
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	stopping, beginStop := context.WithCancel(ctx)
	defer beginStop()
	go func() { // It ends with ctx.
		for _, next := range [...]func(){beginStop, abort} {
			select {
			case <-p.stops:
				next()
			case <-ctx.Done():
			}
		}
	}()
	if p.parent != nil {
		return p.runChild(ctx, stopping, port, listeners)
	}
	return p.runParent(ctx, stopping, o, port, listeners)
}

// runChild offers the sockets to the parent once the primary is known, and follows its orders.
func (p *Process) runChild(ctx, stopping context.Context, port front.Options, listeners []net.Listener) error {
	accepting := make(chan bool, 1)
	port.Standby = func() bool {
		err := p.parent.sendSockets(p.listening)
		p.listening.close()
		return err == nil && <-accepting
	}
	w := serveHere(ctx, port, listeners)
	defer p.parent.Close() //nolint:errcheck // The process is about to end.
	go func() {            // It ends with the channel.
		defer w.kill()
		o, err := p.parent.nextOrder()
		accepting <- err == nil && o == accept
		for ; err == nil; o, err = p.parent.nextOrder() {
			w.give(o)
		}
	}()
	defer context.AfterFunc(stopping, func() { w.give(stop) })()
	<-w.ended
	return w.failure
}
