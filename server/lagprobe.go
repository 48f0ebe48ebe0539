package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"strconv"
	"time"

	"valkey/frontend/web"
	"valkey/server/peer"
)

const (
	// probeMax limits the wait for the primary's answer.
	probeMax = time.Second
	// probeReuse is how long a measurement is reused, so that health checks cannot be used to flood the primary.
	probeReuse = 200 * time.Millisecond
	// probeBytesMax limits the size of the primary's answer.
	probeBytesMax = 1 << 20
)

// lagProbe measures how far a replica is behind. The replication stream cannot tell, as it shows nothing of what the
// primary has yet to send. So the probe asks the primary for its offset, over a separate connection.
type lagProbe struct {
	// last holds the latest sample. It has capacity 1, and is empty during a measurement, so it also acts as a lock.
	last chan lagSample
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

// measure returns the lag in bytes. Concurrent requests share one measurement.
func (p *lagProbe) measure(r web.Request, s *Server) (int64, error) {
	sample := <-p.last
	if time.Since(sample.at) >= probeReuse {
		sample.bytes, sample.err = measureLag(r, s)
		sample.at = time.Now()
	}
	p.last <- sample
	return sample.bytes, sample.err
}

// streamPosition is a replication id and an offset in that stream.
type streamPosition struct {
	id     string
	offset int64
}

// measureLag reads the replica's offset after the primary's, so the time between the two cannot count as lag.
func measureLag(r web.Request, s *Server) (int64, error) {
	primary, err := web.Read(r, func() peer.Access {
		c := s.config
		a := peer.Access{
			Source: c.BindSourceAddr, TLS: s.certificates.Client(), User: c.Primaryuser, Password: c.Primaryauth,
		}
		if link := s.replica.Link(); link != nil {
			a.Address = net.JoinHostPort(link.Host, strconv.FormatInt(link.Port, 10))
		}
		return a
	})
	if err != nil {
		return 0, err
	}
	theirs, err := askPosition(s.ctx, primary)
	if err != nil {
		return 0, err
	}
	ours, err := web.Read(r, func() streamPosition { return streamPosition{s.history.ID(), s.history.Offset()} })
	if err == nil && ours.id != theirs.id {
		err = errors.New("the primary has another replication id")
	}
	return max(theirs.offset-ours.offset, 0), err
}

// askPosition asks the primary for its replication id and offset.
func askPosition(ctx context.Context, primary peer.Access) (p streamPosition, err error) {
	ctx, cancel := context.WithTimeout(ctx, probeMax)
	defer cancel()
	conn, err := primary.Dial(ctx)
	if err != nil {
		return p, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, conn.Interrupt)()
	conn.Replies.Bound(1, probeBytesMax)
	if err := conn.Login(primary); err != nil {
		return p, fmt.Errorf("AUTH: %w", err)
	}
	reply, err := conn.Ask("INFO", "replication")
	if err != nil {
		return p, fmt.Errorf("INFO: %w", err)
	}
	fields := maps.Collect(web.InfoFields(reply.Str))
	p.id = fields["master_replid"]
	p.offset, err = strconv.ParseInt(fields["master_repl_offset"], 10, 64)
	return p, err
}
