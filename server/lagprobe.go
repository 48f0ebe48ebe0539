package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/frontend/web"
)

const (
	probeMax      = time.Second            // for the primary's answer
	probeReuse    = 200 * time.Millisecond // of a measurement, so that checks cannot be used to flood the primary
	probeBytesMax = 1 << 20                // of the answer
)

// lagProbe measures how far a replica is behind. The stream cannot tell: what the primary has yet to send is not in it.
// So the probe asks the primary for its offset, over a connection that it opens for the purpose.
type lagProbe struct {
	last chan lagSample // of one; empty while a measurement is under way
}

type lagSample struct {
	at    time.Time
	bytes int64
	err   error
}

func newLagProbe() *lagProbe {
	p := &lagProbe{last: make(chan lagSample, 1)}
	p.last <- lagSample{}
	return p
}

// measure returns the lag in bytes. Requests that come together share one measurement.
func (p *lagProbe) measure(r web.Request, s *Server) (int64, error) {
	sample := <-p.last
	if time.Since(sample.at) >= probeReuse {
		sample.bytes, sample.err = measureLag(r, s)
		sample.at = time.Now()
	}
	p.last <- sample
	return sample.bytes, sample.err
}

// upstream is how a replica reaches its primary.
type upstream struct {
	address, source, user, password string
	tls                             *tls.Config
}

// streamPlace is a place in the replication stream.
type streamPlace struct {
	id     string
	offset int64
}

// measureLag reads the replica's offset after the primary's, so the time between the two cannot count as lag.
func measureLag(r web.Request, s *Server) (int64, error) {
	u, err := web.Read(r, func() upstream {
		c := s.config
		u := upstream{source: c.BindSourceAddr, user: c.Primaryuser, password: c.Primaryauth, tls: s.certificates.Client()}
		if link := s.replica.Link(); link != nil {
			u.address = net.JoinHostPort(link.Host, strconv.FormatInt(link.Port, 10))
		}
		return u
	})
	if err != nil {
		return 0, err
	}
	theirs, err := u.place(s.ctx)
	if err != nil {
		return 0, err
	}
	ours, err := web.Read(r, func() streamPlace { return streamPlace{s.history.ID(), s.history.Offset()} })
	if err == nil && ours.id != theirs.id {
		err = errors.New("the primary has another replication id")
	}
	return max(theirs.offset-ours.offset, 0), err
}

// place asks the primary where its stream ends.
func (u upstream) place(ctx context.Context) (p streamPlace, err error) {
	deadline := time.Now().Add(probeMax)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	conn, err := shell.Dial(ctx, u.address, u.source, u.tls)
	if err != nil {
		return p, err
	}
	defer conn.Close()
	_ = conn.SetDeadline(deadline) // fails only where the write does
	commands := [][]string{{"INFO", "replication"}}
	if u.password != "" && u.user != "" {
		commands = [][]string{{"AUTH", u.user, u.password}, commands[0]}
	} else if u.password != "" {
		commands = [][]string{{"AUTH", u.password}, commands[0]}
	}
	in := resp.NewReader(conn)
	in.Bound(1, probeBytesMax)
	var reply resp.Value
	for _, words := range commands {
		if _, err := conn.Write(resp.AppendCommand(nil, words...)); err != nil {
			return p, err
		}
		if reply, err = in.Read(); err != nil {
			return p, err
		}
		if reply.IsError() {
			return p, fmt.Errorf("%s: %s", words[0], reply.Str)
		}
	}
	fields := maps.Collect(web.InfoFields(reply.Str))
	p.id = fields["master_replid"]
	p.offset, err = strconv.ParseInt(fields["master_repl_offset"], 10, 64)
	return p, err
}
