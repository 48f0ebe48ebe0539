package follow

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/archive/object"
	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/frontend/resp"
)

// link is the connection on which a primary sends its committed stream.
type link struct {
	conn *client.Conn
	// continues is set if the stream resumes where it was asked to. history and offset say where it does begin.
	continues bool
	history   string
	offset    int64
}

// openLink asks n for the stream after the segment last, which may be zero.
func (a *archiver) openLink(n *remote.Node, last object.Segment) (*link, error) {
	_, err := n.Do("REPLCONF", "ARCHIVER", fmt.Sprintf("%s,%x", a.placeID, a.id))
	if strings.HasPrefix(remote.Refusal(err), "ERR") {
		return nil, fmt.Errorf("the primary's release cannot be archived, so upgrade it: %w", err)
	} else if err != nil {
		return nil, err
	}
	v, err := n.Exchange("PSYNC", cmp.Or(last.History, "?"), strconv.FormatInt(last.End+1, 10))
	if err != nil {
		return nil, err
	}
	var verdict string
	var id []byte
	l := &link{conn: n.Conn}
	if _, err := fmt.Sscanf(v.Str, "%s %x %d", &verdict, &id, &l.offset); err != nil || len(id) != historyBytes {
		return nil, fmt.Errorf("%s answers PSYNC with %.100q", n, v.Str)
	}
	l.continues, l.history = verdict == "CONTINUE", fmt.Sprintf("%x", id)
	return l, nil
}

// historyBytes is the length of a decoded replication id.
const historyBytes = 20

func (l *link) Read(b []byte) (int, error) {
	if err := l.conn.SetReadDeadline(time.Now().Add(silenceMax)); err != nil {
		return 0, err
	}
	return l.conn.Raw().Read(b)
}

// report keeps telling the primary what is stored, until ctx ends. It then closes the link.
func (l *link) report(ctx context.Context, p *progress) {
	defer func() { _ = l.conn.Close() }() // This ends the reads.
	for {
		tail, newest := p.tail(), int64(0)
		if first := p.baseSecond.Load(); first != 0 && first < tail.Next {
			newest = tail.Next - 1
		}
		ack := resp.AppendCommand(nil, "REPLCONF", "ACK", fmt.Sprint(tail.End), "NEWEST", fmt.Sprint(newest))
		_ = l.conn.SetWriteDeadline(time.Now().Add(silenceMax)) // The write fails if this does.
		_, _ = l.conn.Write(ack)                                // The reads notice a broken link, after what is left in it.
		select {
		case <-ctx.Done():
			return
		case <-p.advanced:
		case <-time.After(time.Second):
		}
	}
}
