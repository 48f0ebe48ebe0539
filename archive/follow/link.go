package follow

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"valkey/archive/object"
	"valkey/cli/client"
	"valkey/cli/remote"
	"valkey/cli/sentinels"
	"valkey/frontend/resp"
	"valkey/server/repl"
)

// link is the connection on which a primary sends its committed stream.
type link struct {
	conn *client.Conn
	// continues is set if the stream resumes where it was asked to. history and offset say where it does begin.
	continues bool
	history   string
	offset    int64
}

// introduce tells n that an archiver asks. It returns the histories that n's data includes, as
// object.Description.Includes. info is a recent INFO of n.
func (a *archiver) introduce(n *remote.Node, info sentinels.Row) (histories map[string]int64, err error) {
	v, err := n.Do("REPLCONF", "ARCHIVER", fmt.Sprintf("%s,%x", a.placeID, a.id))
	if strings.HasPrefix(remote.Refusal(err), "ERR") {
		return nil, fmt.Errorf("the primary's release cannot be archived, so upgrade it: %w", err)
	} else if err != nil {
		return nil, err
	}
	histories = map[string]int64{}
	for _, span := range repl.ParseSpans(v.Str) { // Release 0.8.0 names none.
		histories[span.ID] = span.End
	}
	if end := info.Int("second_repl_offset"); end > 0 {
		histories[info["master_replid2"]] = end - 1
	}
	histories[info["master_replid"]] = math.MaxInt64 // It has gone on since.
	return histories, nil
}

// openLink asks n, to which the archiver is introduced, for the stream after the segment last, which may be zero.
func openLink(n *remote.Node, last object.Segment) (*link, error) {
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

// report keeps telling the primary what is stored and whether it could be restored, until ctx ends. It then
// closes the link.
func (l *link) report(ctx context.Context, p *progress, h *health) {
	defer func() { _ = l.conn.Close() }() // This ends the reads.
	for {
		tail, newest := p.tail(), int64(0)
		if first := p.baseSecond.Load(); first != 0 && first < tail.Next {
			newest = tail.Next - 1
		}
		ack := resp.AppendCommand(nil, "REPLCONF", "ACK", fmt.Sprint(tail.End), "NEWEST", fmt.Sprint(newest),
			"VERDICT", h.verdict().String())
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
