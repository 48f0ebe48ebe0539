package peer

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/internal/names"
	"valkey/internal/sockets"
	"valkey/protocol/outlook"
)

const (
	// dialogueMax limits the total time for a probe's TLS handshake and replies.
	dialogueMax = 3 * time.Second
	// probeReplyBytes is how much of a reply is kept.
	probeReplyBytes = 512
)

var errSilence = errors.New(outlook.Silence)

// Probe connects and logs in as a replica would, and asks whether PSYNC would be accepted. It returns the run id of the
// server that has answered, or outlook.Unchecked if that server does not understand the question. It also
// enters the server in book, for the failover that may follow.
func (a Access) Probe(ctx context.Context, book *names.Book) (runID string, err error) {
	host, _, _ := net.SplitHostPort(a.Address)
	if host == "" {
		return "", errNoAddress
	}
	byName := shell.ByName(book, a.Source, a.TLS)
	byName.Connect = sockets.Briefly(byName.Connect)
	dialing, stop := context.WithTimeout(ctx, sockets.BriefDialMax)
	defer stop()
	conn, err := byName.Dial(dialing, a.Address)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	byName.Learn(a.Address)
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
