package primary

import (
	"fmt"

	"valkey/frontend/netloop"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/server/primary/core"
	"valkey/server/repl"
)

// follower is a client that copies this server: session.Stream.
type follower struct {
	core.Follower
	client *session.Client
	conn   *netloop.Conn
	outlet *repl.Outlet
	reader *repl.Reader  // its place in the stream; nil before its snapshot begins
	sealed *sealedReader // This is around reader, once that is sent to a replica that takes receipts.
	users  *usersFeed    // around reader, once that is sent to a replica that takes users

	// While its copy is made and sent.
	transfer *transfer // nil for one that goes through the data file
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

// Behind is what the follower has not taken of the stream.
func (f *follower) Behind() (bytes, blocks int) {
	if f.reader == nil {
		return 0, 0
	}
	bytes, blocks = f.reader.Behind()
	if r := f.asideReader(); r != nil {
		messages, _ := r.Behind()
		bytes += messages
	}
	return bytes, blocks
}

// Taken is how much it was sent.
func (f *follower) Taken() uint64 { return f.outlet.Taken() }

// say sends a text ahead of everything that it is fed.
func (f *follower) say(text string) {
	f.outlet.Say(text)
	f.conn.Pull()
}

// endCopy puts down what belongs to the sending of a copy.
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

// name names a replica in the log.
func name(cl *session.Client) string {
	if port := cl.Replica.Port; port != 0 {
		return fmt.Sprintf("%s:%d", engine.ReplicaAddress(cl), port)
	}
	return fmt.Sprintf("client id #%d", cl.ID)
}
