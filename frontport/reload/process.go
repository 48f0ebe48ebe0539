package reload

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"sync/atomic"
	"syscall"
	"time"

	"valkey/frontport"
)

const (
	// childVariable is the environment variable that marks a process started by a reload.
	childVariable = "VALKEY_FRONT_CHILD"
	// Its value is asStart if no process has served the fleet of the child's list, so that the options decide.
	asStart, asReload = "start", "1"
	// channelFD is the descriptor on which a child inherits its channel to the parent.
	channelFD = 3
)

// Options are what Run needs beside the front port's options.
type Options struct {
	// Settings are the arguments and environment that this process was started with.
	Settings Settings
	// PasswordVariable names the environment variable with the sentinels' password. It is the only variable that counts
	// when a reload checks whether the settings have changed.
	PasswordVariable string
	// Access returns the frontport.Access of a later reload's settings. It fails if they change anything else, and this
	// process then drains.
	Access func(Settings) (frontport.Access, error)
	// ChangesList, unless nil, reports whether a reload brings other sentinels, or another name for the primary.
	ChangesList func(former, next Settings) bool
	// Socket is the path of the Unix socket that Ask connects to. If it is empty, only SIGUSR2 triggers a reload.
	Socket string
	// Ready tells the supervisor that the service is running. A child never calls it.
	Ready func()
}

// Process is the running front port program: either the original process (the parent), or a child that a reload has
// started.
type Process struct {
	// parent is a child's channel to its parent. It is nil in the parent itself.
	parent *channel
	// inherited holds the sockets that a child received from its parent, and that Listen has not claimed yet.
	inherited sockets
	// listening holds copies of the sockets that the service listens on, to pass to another process.
	listening sockets
	// socketPath and socketPerm describe the Unix socket for clients, if there is one.
	socketPath string
	socketPerm os.FileMode

	// hasFleet is set in the parent once any process has had a primary.
	hasFleet atomic.Bool

	stops, reloads chan os.Signal
	// program is the path of the executable that a reload starts.
	program string
	// patience is how long a new process may take to become ready.
	patience time.Duration
}

// Begin installs the signal handlers and returns the Process. In a child it also receives the listening sockets.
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

// Listen is net.Listen for TCP, but reuses the inherited socket if the former process listened on the same address.
func (p *Process) Listen(network, address string) (net.Listener, error) {
	l, err := p.inherited.take(socketName(network, address), func() (net.Listener, error) {
		return listenTCP(network, address)
	})
	if err != nil {
		return nil, err
	}
	return p.share(socketName(network, address), l)
}

func listenTCP(network, address string) (net.Listener, error) {
	var c net.ListenConfig
	c.SetMultipathTCP(false)
	return c.Listen(context.Background(), network, address)
}

// share records l for the next process, and returns it.
func (p *Process) share(name string, l net.Listener) (net.Listener, error) {
	if err := p.listening.add(name, l); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Run serves the listeners, which come from Listen. The parent returns when the service has stopped, and a child when
// its clients have left. The first SIGTERM or SIGINT drains if port.DrainOver is set, and the second stops at once.
func (p *Process) Run(ctx context.Context, o Options, port frontport.Options, listeners []net.Listener) error {
	p.inherited.close()
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	stopping, beginStop := context.WithCancel(ctx)
	defer beginStop()
	go func() { // The goroutine ends with ctx.
		for _, next := range [...]func(){beginStop, abort} {
			select {
			case <-p.stops:
				next()
			case <-ctx.Done():
			}
		}
	}()
	if p.parent != nil {
		return p.runChild(ctx, stopping, o, port, listeners)
	}
	return p.runParent(ctx, stopping, o, port, listeners)
}

// runChild sends its listening sockets to the parent once the primary is known, and then follows the parent's orders.
func (p *Process) runChild(
	ctx, stopping context.Context, options Options, port frontport.Options, listeners []net.Listener,
) error {
	port.Continues = os.Getenv(childVariable) != asStart
	accepting := make(chan bool, 1)
	port.Standby = func() bool {
		if err := p.applyPermissions(); err != nil {
			port.Log.Error().Err(err).Msg("The Unix socket cannot get the permissions of --unixsocketperm")
			return false
		}
		err := p.parent.sendSockets(p.listening)
		p.listening.close()
		return err == nil && <-accepting
	}
	w := serveHere(ctx, options, port, listeners)
	defer p.parent.Close() //nolint:errcheck // The process is about to end.
	go func() {            // The goroutine ends when the channel closes.
		defer w.kill()
		o, settings, err := p.parent.nextOrder()
		accepting <- err == nil && o == accept
		for ; err == nil; o, settings, err = p.parent.nextOrder() {
			if settings != nil {
				w.renew(*settings)
			} else {
				w.give(o)
			}
		}
	}()
	defer context.AfterFunc(stopping, func() { w.give(stop) })()
	<-w.ended
	return w.failure
}
