package frontport

import (
	"context"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// service is a running front port. It has one port, or with Options.Cluster one for each shard.
type service struct {
	// ctx ends when the front port stops.
	ctx     context.Context
	options Options
	// id and number, the first TCP port for clients or 0, name this process in reports.
	id     uint64
	number uint16
	// hasUnixSocket is set if clients may come that way.
	hasUnixSocket bool
	// cluster is nil without Options.Cluster.
	cluster *cluster

	certificates certificates
	// all only grows. One goroutine at a time adds to it.
	all     atomic.Pointer[[]*port]
	running sync.WaitGroup
}

// Serve forwards the clients of the listeners until ctx ends, or until an Order has been carried out. It closes the
// listeners and all connections.
func Serve(ctx context.Context, o Options, listeners ...net.Listener) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	s := &service{ctx: ctx, options: o, id: rand.Uint64()}
	s.all.Store(new([]*port))
	for _, l := range listeners {
		s.number = max(s.number, addressOf(l.Addr()).Port())
		s.hasUnixSocket = s.hasUnixSocket || isUnix(l.Addr())
	}
	s.fitFileLimit()
	if o.KeepSessions {
		s.certificates.renew(&s.options)
	}
	if err := s.startFirstPort(); err != nil {
		return err
	}
	s.running.Go(primeCollector)
	s.running.Go(func() { s.certificates.follow(ctx, &s.options) }) // The goroutine ends with ctx.
	if o.Standby == nil || s.awaitPrimaries() && o.Standby() {
		s.live(listeners)
	}
	stop()
	closeAll(listeners)
	if s.cluster != nil {
		s.cluster.release()
	}
	for _, f := range s.ports() {
		f.close()
	}
	s.running.Wait()
	return nil
}

func (s *service) startFirstPort() (err error) {
	if s.options.Cluster == nil {
		_, err = s.startPort(0, s.number)
		return err
	}
	c := newCluster(s)
	s.cluster = c
	c.mu.Lock() // The port's follower may bring a list at once.
	defer c.mu.Unlock()
	if c.places[0].port, err = s.startPort(0, s.number); err == nil {
		s.running.Go(func() { c.run(s.ctx) }) // The goroutine ends with the context.
	}
	return err
}

// ports returns the ports that have been started, the first first. Any goroutine may call it.
func (s *service) ports() []*port { return *s.all.Load() }

// startPort starts the port at a distance from the first. It takes no client before beginAccepting.
func (s *service) startPort(distance int, number uint16) (*port, error) {
	f := &port{
		options: s.options, id: s.id, number: number, hasUnixSocket: s.hasUnixSocket, started: time.Now(),
		cluster: s.cluster, distance: distance, stats: new(stats),
	}
	if distance > 0 {
		f.options.Log = s.options.Log.With().Uint16("port", number).Logger()
	}
	f.refusals = f.options.Log.Sample(&zerolog.BurstSampler{Burst: 1, Period: logEvery})
	if err := f.open(s.ctx, &s.certificates); err != nil {
		return nil, err
	}
	s.all.Store(new(append(slices.Clip(s.ports()), f)))
	f.start()
	return f, nil
}

// clients counts those of all ports.
func (s *service) clients() (n int64) {
	for _, f := range s.ports() {
		n += f.stats.clients.Load()
	}
	return n
}

// fileLimit returns the limit on open files, which the Go runtime has already raised.
func fileLimit() int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt32
	}
	return int(min(limit.Cur, math.MaxInt32))
}

// filesFor returns how many descriptors a port needs for so many clients.
func filesFor(clients int) int { return 2*clients + reservedFiles }

// fitFileLimit lowers MaxClients to fit the limit on open files.
func (s *service) fitFileLimit() {
	if o, limit := &s.options, fileLimit(); limit < filesFor(o.MaxClients) {
		o.MaxClients = max(1, (limit-reservedFiles)/2)
		o.Log.Warn().Int("maxclients", o.MaxClients).Int("open_files", limit).
			Msg("The limit on open files lowers maxclients; raise it with ulimit -n or LimitNOFILE")
	}
}
