package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/traffic"
)

// The clients' names.
const (
	timedCounter   = "timed"
	patientCounter = "patient"
	shortLived     = "short"
	workers        = "workers"
	largeValues    = "large"
	gateway        = "gateway"
	expiries       = "expiries"
	sentinelAware  = "sentinel"
)

var clientNames = []string{
	timedCounter, patientCounter, shortLived, workers, largeValues, gateway, expiries, sentinelAware,
}

const (
	// The paces leave room for several sites on each core.
	quickPace = 50 * time.Millisecond
	slowPace  = 200 * time.Millisecond
	// advisedTimeout is the wait for a reply that the guide advises.
	advisedTimeout = 5 * time.Second
	// arrivalMax is how long a job or message may stay away, after later ones, before it counts as lost.
	arrivalMax = 3 * time.Second
	// never turns a timeout, or the retries, of go-redis off.
	never = -1

	workerCount  = 4
	gatewayUsers = 100
	largeBytes   = 128 << 10
	largeKeysMax = 500
)

// habit is how a client differs from the library's defaults.
type habit struct {
	timeout, connectionLife time.Duration
	retries                 int
}

// The library's retries would hide errors from the account, so clients repeat by themselves.
var (
	timed    = habit{timeout: advisedTimeout, retries: never}
	patient  = habit{timeout: never, retries: never}
	fleeting = habit{timeout: advisedTimeout, retries: never, connectionLife: slowPace / 2}
)

// startClients returns when all are served. The caller must stop the application even after an error.
func (s *site) startClients(ctx context.Context) (*traffic.Application, error) {
	if s.cell.place.hasShards() {
		return s.startShardClients(ctx)
	}
	a := traffic.NewApplication(ctx, quickPace)
	a.ArrivalMax = arrivalMax
	for _, m := range []*machine{s.application, s.producers} {
		probe := s.connect(m, timed)
		err := testenv.Poll(ctx, testenv.Patience, func() error { return probe.Set(ctx, "probe", 1, 0).Err() })
		if err := errors.Join(err, probe.Close()); err != nil {
			return a, err
		}
	}
	consumer := func() *redis.Client { return s.connect(s.application, patient) }
	producer := func() *redis.Client { return s.connect(s.producers, patient) }

	a.RepeatingCounter(timedCounter, s.connect(s.application, timed))
	a.RepeatingCounter(patientCounter, consumer())
	a.Pace = slowPace
	a.Counter(sentinelAware, s.connectBySentinels(s.application, habit{}))
	a.Counter(shortLived, s.connect(s.application, fleeting))
	a.Queue(workers, producer(), consumer(), workerCount, 0)
	a.LargeValues(largeValues, consumer(), largeBytes, largeKeysMax)
	err := errors.Join(a.Gateway(gateway, producer(), consumer(), gatewayUsers),
		a.Expiries(expiries, producer(), consumer()))
	if err != nil {
		return a, err
	}
	return a, a.AwaitService(time.Now(), testenv.Patience)
}

// connect goes through the machine's front port. Stock's users have none, and ask the sentinels.
func (s *site) connect(m *machine, h habit) *redis.Client {
	if m.front == nil {
		return s.connectBySentinels(m, h)
	}
	return redis.NewClient(&redis.Options{
		Addr: fmt.Sprint(loopback, ":", frontPort), Password: password, Dialer: s.dialer(m),
		ReadTimeout: h.timeout, WriteTimeout: h.timeout, MaxRetries: h.retries, ConnMaxLifetime: h.connectionLife,
	})
}

func (s *site) connectBySentinels(m *machine, h habit) *redis.Client {
	o := s.view.FailoverOptions()
	// The library listens to one sentinel, and learns the others from it. Left to chance, that choice would decide a cell.
	o.SentinelAddrs = []string{s.sparedSentinel().Addr}
	o.Password, o.SentinelPassword = password, password
	o.ReadTimeout, o.WriteTimeout = h.timeout, h.timeout
	o.Dialer = s.dialer(m)
	o.MaxRetries = h.retries
	o.ConnMaxLifetime = h.connectionLife
	return redis.NewFailoverClient(o)
}

// dialer has the timeout of the library's own.
func (s *site) dialer(m *machine) testenv.Dialer {
	return s.names.Dialer(m.Host).Within(advisedTimeout)
}
