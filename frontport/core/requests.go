package core

import (
	"valkey/internal/bytequeue"
	"valkey/protocol/keep"
)

// requests buffers a client's input, and knows which of it servers have seen. Its unread bytes have yet to be sent. Its
// retained bytes were sent, and are kept for the next server until a progress report shows that they are no longer
// needed.
type requests struct {
	bytequeue.Queue

	// sent is the number of request bytes sent to the current server since the handshake. doubtful, struck and blockedEnd
	// count from the same origin.
	sent uint64
	// doubtful is the number of leading request bytes that were already sent to a lost server, which may have run them.
	doubtful uint64
	// struck is the number of leading request bytes that were outstanding when a server crashed, and may have caused the
	// crash.
	struck uint64
	// blockedEnd is the input offset at which a resent blocking command ends, if it is followed by requests that a lost
	// server may have run. Otherwise it is 0. See sendable.
	blockedEnd uint64
	// charged is this session's share of Pool.readAhead.
	charged int

	// mayEndInQuit is set if the last word that the client has sent is QUIT, be it a command or an argument.
	mayEndInQuit bool
	// ended is set once the client's input has ended.
	ended bool
	// isDismissed is set if a drain, and not the client, ended the input.
	isDismissed bool
	// endIsSent is set once the current server has been told that the client's input has ended.
	endIsSent bool
}

// sendable returns how many bytes of the requests may be sent now. Doubtful requests (those that a lost server may have
// run) are held back while the command before them is blocked. That way a crash during the block can be told from a
// crash that they cause. They are sent anyway if the client's input has ended or the buffer is full, since holding them
// would hide the client's hang-up from the server.
func (r *requests) sendable() int {
	unread := r.Unread()
	if r.blockedEnd == 0 || r.ended || unread >= aheadMax {
		return unread
	}
	return min(unread, int(r.blockedEnd-min(r.sent, r.blockedEnd)))
}

// send appends up to limit bytes to b, and counts them as sent. It retains no more than carriedMax.
func (r *requests) send(blocks *bytequeue.Pool, b []byte, limit, carriedMax int) []byte {
	before := len(b)
	b = r.AppendNext(b, min(limit, r.sendable()))
	r.sent += uint64(len(b) - before)
	// Beyond the limit the oldest bytes are dropped. The server has most likely consumed them, and the progress report
	// that says so may be stuck behind replies that the client has not read.
	r.Retain(blocks, carriedMax)
	return b
}

// follow drops the bytes that a progress report makes needless.
func (r *requests) follow(blocks *bytequeue.Pool, point *keep.Progress) {
	r.Retain(blocks, int(r.sent-point.Taken+point.Replay))
	// A command that blocks here most likely blocked on the lost server too, so no request is blamed for that crash.
	if point.Flags.Has(keep.Waits) {
		r.struck = 0
	} else if point.Taken >= r.blockedEnd {
		r.blockedEnd = 0
	}
}

// skip drops the given number of bytes from the start of the client's buffered requests, because the server that the
// session has lost already ran them.
func (r *requests) skip(blocks *bytequeue.Pool, bytes uint64) {
	r.doubtful -= min(r.doubtful, bytes)
	r.struck -= min(r.struck, bytes)
	r.blockedEnd -= min(r.blockedEnd, bytes)
	for left := int(bytes); left > 0; {
		n := min(left, len(r.Peek()))
		r.Advance(n)
		left -= n
	}
	r.Retain(blocks, 0)
}

// rewind prepares to send the next server all that follows the last progress report in frames, preceded by any command
// that was waiting there. If the session resumes from a recovery point, rewind completes lost, which is otherwise nil.
func (r *requests) rewind(blocks *bytequeue.Pool, frames *keep.Decoder, lost *recovery) {
	r.Rewind()
	r.doubtful, r.struck = behindProgress(frames, r.doubtful), behindProgress(frames, r.struck)
	if lost != nil {
		sent := behindProgress(frames, r.sent)
		r.doubtful = max(r.doubtful, sent)
		// Requests that follow a blocked command have most likely not started, so they are not suspected of causing the
		// crash. sendable holds them back from now on.
		if !frames.Progress.Flags.Has(keep.Waits) || r.Unread() >= aheadMax {
			lost.outstanding = sent
		}
		lost.replay = r.AppendNext(nil, int(frames.Progress.Replay))
		r.Retain(blocks, 0)
	}
	r.sent, r.endIsSent = 0, false
	r.blockedEnd = 0
	if r.doubtful > 0 {
		r.blockedEnd = uint64(len(frames.Waiting))
	}
	if len(frames.Waiting) > 0 {
		r.prepend(blocks, frames.Waiting)
		frames.Waiting = nil
	}
}

// behindProgress converts a position in the bytes sent to the last server into a position in the bytes for the next
// one, which start at the last progress report, preceded by any waiting command. It returns 0 for a position at or
// before that progress report.
func behindProgress(frames *keep.Decoder, position uint64) uint64 {
	if taken := frames.Progress.Taken; position > taken {
		return uint64(len(frames.Waiting)) + position - taken
	}
	return 0
}

func (r *requests) prepend(blocks *bytequeue.Pool, first []byte) {
	var all bytequeue.Queue
	all.Push(blocks, first)
	for b := r.Peek(); len(b) > 0; b = r.Peek() {
		all.Push(blocks, b)
		r.Advance(len(b))
		r.Retain(blocks, 0)
	}
	r.Queue = all
}

// strike records that so many leading bytes were outstanding in a crash. It returns how many of them were outstanding
// in an earlier one too.
func (r *requests) strike(outstanding uint64) (twice uint64) {
	twice = min(r.struck, outstanding)
	r.struck = max(r.struck, outstanding)
	return twice
}

// account updates the session's share of p.readAhead. Only a session between two servers has any.
func (r *requests) account(p *Pool) {
	charge := max(r.Unread()-aheadMax-ReadMax, 0)
	p.readAhead += charge - r.charged
	r.charged = charge
}
