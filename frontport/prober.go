package frontport

import (
	"context"
	"crypto/tls"
	"errors"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"valkey/frontend/resp"
	"valkey/frontport/core"
	"valkey/protocol/checkin"
	"valkey/protocol/outlook"
)

// scout finds out which servers the front port reaches, and tells them if it reaches no sentinel. A visit is a new
// connection with one QUIT, which needs no login and is no error on any server.
type scout struct {
	port *port
	// paths has an entry for each server, by address.
	paths map[string]*path
	// refused is stats.refused at the last look.
	refused int64
	// lost lists the servers that are not reached. Any goroutine may read it.
	lost atomic.Pointer[[]string]
}

// path is what is known of the way to one server.
type path struct {
	visitedAt, dueAt time.Time
	// failures counts the failed visits in a row.
	failures int
	// wasStranded is set if the last visit said so.
	wasStranded bool
}

// run visits the servers until ctx ends.
func (s *scout) run(ctx context.Context) {
	looks := time.NewTicker(scoutEvery)
	defer looks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-looks.C:
			s.look(ctx, s.port.follower.contact.Load())
		}
	}
}

func (s *scout) lostServers() []string {
	if lost := s.lost.Load(); lost != nil {
		return *lost
	}
	return nil
}

func (s *scout) look(ctx context.Context, c *contact) {
	maps.DeleteFunc(s.paths, func(address string, _ *path) bool { return !slices.Contains(c.servers, address) })
	primary, clientsSuffer := s.port.follower.route.Load().primary, s.clientsSuffer()
	var visits sync.WaitGroup
	for _, address := range c.servers {
		if s.paths[address] == nil {
			s.paths[address] = new(path)
		}
		p := s.paths[address]
		isDoubted := address == primary && clientsSuffer && p.failures == 0 && time.Since(p.visitedAt) >= visitEvery
		isDue := !time.Now().Before(p.dueAt) || c.IsStranded && !p.wasStranded
		// A server may log each failed handshake, so without a certificate it is visited only for a reason.
		if isDoubted || isDue && (!c.usesTLS || s.hasCertificate() || p.failures > 0) {
			visits.Go(func() { s.visit(ctx, address, p, c) }) // The goroutine ends within twice visitMax.
		}
	}
	visits.Wait()
	isCutOff := s.port.stats.pools[core.CutOffLinks].Load() > 0
	s.lost.Store(new(slices.DeleteFunc(slices.Clone(c.servers), func(address string) bool {
		return s.paths[address].failures < lostAfterVisits && (address != primary || !isCutOff)
	})))
}

// clientsSuffer reports whether a client has been turned away since the last call.
func (s *scout) clientsSuffer() bool {
	before := s.refused
	s.refused = s.port.stats.refused.Load()
	return s.refused != before
}

func (s *scout) hasCertificate() bool {
	config := s.port.follower.tls.Load()
	return config != nil && len(config.Certificates) > 0
}

// visit connects to a server, and records the outcome in p.
func (s *scout) visit(ctx context.Context, address string, p *path, c *contact) {
	answer, err := s.call(ctx, address, c)
	pause := visitEvery
	switch {
	case answer == "+"+outlook.StrandedWord+"\r\n", err != nil && p.failures+1 < lostAfterVisits:
		pause = 0
	case err != nil && !c.usesTLS:
		pause = revisitAfter
	case err == nil && c.usesTLS:
		pause = visitWithTLSEvery
	}
	if c.IsCrowded {
		pause *= checkin.CrowdFactor
	}
	p.visitedAt = time.Now()
	p.dueAt = p.visitedAt.Add(pause - rand.N(pause/4+1)) // Front ports that have started together drift apart.
	p.wasStranded = c.IsStranded
	if err == nil {
		p.failures = 0
		return
	}
	p.failures++
	if p.failures == lostAfterVisits && ctx.Err() == nil {
		s.port.options.Log.Warn().Err(err).Str("server", address).Msg("A server cannot be reached from here")
	}
}

// call returns a server's answer. One that accepts the connection and is too busy to answer counts as reached.
func (s *scout) call(ctx context.Context, address string, c *contact) (answer string, err error) {
	dialing, stop := context.WithTimeout(ctx, visitMax)
	defer stop()
	plain, err := s.port.follower.byName(net.Dialer{}).Dial(dialing, address)
	if err != nil {
		return "", err
	}
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })() // Closing interrupts a blocked read.
	conn, config := plain, s.port.follower.tls.Load()
	if c.usesTLS && config != nil {
		conn = tls.Client(plain, config)
	}
	defer conn.Close()
	words := []string{"QUIT"}
	if c.IsStranded {
		words = append(words, outlook.StrandedWord, strconv.Itoa(int(s.port.number)))
	}
	_ = conn.SetDeadline(time.Now().Add(visitMax)) // This fails only if the connection is closed.
	answer, err = request(conn, resp.AppendCommand(nil, words...))
	// Where the clients' own TLS passes through, the front port's handshake says nothing about theirs.
	if errors.Is(err, os.ErrDeadlineExceeded) || c.usesTLS && s.port.options.SessionTLS == nil {
		return answer, nil
	}
	return answer, err
}
