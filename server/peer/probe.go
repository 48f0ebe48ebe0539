package peer

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"valkey/frontend/outlook"
	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/internal/sockets"
)

const (
	// dialogueMax limits the total time for a probe's TLS handshake and replies.
	dialogueMax = 3 * time.Second
	// probeReplyBytes is how much of a reply is kept.
	probeReplyBytes = 512
)

var errSilence = errors.New(outlook.Silence)

// Probe connects and logs in as a replica would, and asks whether PSYNC would be accepted. It returns the run id of the
// server that has answered, or outlook.Unchecked if that server does not understand the question.
func (a Access) Probe(ctx context.Context) (runID string, err error) {
	host, port, _ := net.SplitHostPort(a.Address)
	if host == "" {
		return "", errNoAddress
	}
	conn, err := sockets.DialBriefly(ctx, host, func(ctx context.Context, ip string) (net.Conn, error) {
		return shell.Dial(ctx, net.JoinHostPort(ip, port), a.Source, nil)
	})
	if err != nil {
		return "", err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, dialogueMax)
	defer cancel()
	runID, err = a.askAsReplica(ctx, conn)
	if err != nil && ctx.Err() != nil {
		return "", errSilence
	}
	return runID, err
}

func (a Access) askAsReplica(ctx context.Context, plain net.Conn) (runID string, err error) {
	secured, err := shell.Secure(ctx, plain, a.TLS)
	if err != nil {
		return "", err
	}
	c := &Conn{Conn: secured, Replies: resp.NewReaderSize(secured, probeReplyBytes)}
	c.Replies.Bound(1, probeReplyBytes)
	defer c.Close() // Valkey logs a TLS connection that ends without its closing alert.
	defer context.AfterFunc(ctx, c.Interrupt)()
	if err := c.Login(a); err != nil {
		return "", err
	}
	reply, err := c.Ask("REPLCONF", "capa", outlook.Capability)
	if err != nil {
		return "", err
	}
	if runID, understood := strings.CutPrefix(reply.Str, "OK "); understood {
		return runID, nil
	}
	return outlook.Unchecked, nil
}
