package primary

import (
	"fmt"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/primary/core"
	"valkey/server/repl"
)

// follower is the primary's state for one connected replica. It implements session.Stream.
type follower struct {
	core.Follower
	client *session.Client
	conn   *netloop.Conn
	outlet *repl.Outlet
	// reader is the replica's cursor in the stream. It is nil until its snapshot begins.
	reader *repl.Reader
	// feed wraps reader. It is nil until the stream has begun.
	feed *streamFeed

	// transfer, piece and file are set only while the snapshot of a full sync is made and sent. A diskless sync uses
	// transfer and the replica's reader of it, piece. A disk-based sync uses file.
	transfer *transfer
	piece    *repl.TransferReader
	file     *fileFeed
}

func (p *Primary) newFollower(cl *session.Client, conn *netloop.Conn) *follower {
	f := &follower{client: cl, conn: conn, outlet: p.history.NewOutlet(&p.sent)}
	f.Follower = core.Follower{Replica: cl.Replica, Name: name(cl), Codec: p.codecFor(cl.Replica)}
	cl.Replica.Stream = f
	conn.SetSource(f.outlet)
	return f
}

func followerOf(cl *session.Client) *follower {
	f, _ := cl.Replica.Stream.(*follower)
	return f
}

func shellOf(f *core.Follower) *follower { return f.Stream.(*follower) }

// Behind returns how much has not been sent to the replica yet: of the replication stream, and of the messages that
// travel beside it ([repl.OutOfBandLog]).
func (f *follower) Behind() (bytes, blocks int) {
	if f.reader == nil {
		return 0, 0
	}
	bytes, blocks = f.reader.Behind()
	if r := f.outOfBandReader(); r != nil {
		messages, _ := r.Behind()
		bytes += messages
	}
	return bytes, blocks
}

// Taken returns the total bytes sent to the replica.
func (f *follower) Taken() uint64 { return f.outlet.Taken() }

// say sends text to the replica, ahead of any pending snapshot or stream bytes.
func (f *follower) say(text string) {
	f.outlet.Say(text)
	f.conn.Pull()
}

// endCopy releases the file or the transfer from which the replica's snapshot was sent.
func (f *follower) endCopy() {
	if f.file != nil {
		f.file.close()
	}
	if f.piece != nil {
		f.transfer.End(f.piece)
	}
	f.file = nil
	f.piece = nil
	f.transfer = nil
}

// name returns how the log identifies a replica: by its address, or else by its client id.
func name(cl *session.Client) string {
	if port := cl.Replica.Port; port != 0 {
		return fmt.Sprintf("%s:%d", engine.ReplicaAddress(cl), port)
	}
	return fmt.Sprintf("client id #%d", cl.ID)
}
