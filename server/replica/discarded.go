package replica

import (
	"bytes"
	"errors"
	"slices"
	"strconv"

	"valkey/frontend/resp"
	"valkey/frontend/shell"
	"valkey/server/repl"
)

// discardedFile is where writes go that this server acknowledged and gives up for a copy, if that is wanted. It holds
// commands, as an append-only file does, one loss behind the other.
const discardedFile = "discarded.aof"

// loss is the end of this server's history, which the one that it copies never had.
type loss struct {
	bytes    int64
	limit    int64  // of the file
	commands []byte // what the backlog still has of it and the file may take; nil: not wanted, or not whole
}

// discard notes what is about to be lost: the last bytes of what this server acknowledged while it was a primary that
// had been replaced. The engine lock is held.
func (r *Replica) discard(n int64) loss {
	l, h := loss{bytes: n, limit: r.Config.ReplicaKeepDiscardedBytes}, r.history
	r.discarded += n
	r.Log.Warnf("The last %d bytes of history %s, from offset %d to %d, are not part of the primary's: the writes in "+
		"them are discarded with this copy", n, h.ID(), h.Offset()-n, h.Offset())
	switch {
	case l.limit == 0:
	case n > l.limit, n > h.Len():
		r.Log.Warnf("They are not kept: replica-keep-discarded-bytes is %d, and the backlog has the last %d", l.limit,
			h.Len())
	default:
		l.commands = lastCommands(h, n)
	}
	return l
}

// lastCommands copies the last n bytes of a history, and puts in front which database they begin in. The engine lock is
// held.
func lastCommands(h *repl.History, n int64) []byte {
	r := h.Read(h.Offset() - h.Len())
	defer h.End(r)
	all := make([]byte, 0, h.Len())
	for {
		next := r.Next(int(h.Len()))
		if len(next) == 0 {
			break
		}
		all = append(all, next...)
		r.Sent(len(next))
	}
	before, lost := all[:int64(len(all))-n], all[int64(len(all))-n:]
	if at := bytes.LastIndex(before, []byte("*2\r\n$6\r\nSELECT\r\n")); at >= 0 {
		words := bytes.SplitAfterN(before[at:], []byte("\r\n"), 6)
		return slices.Concat(slices.Concat(words[:5]...), lost)
	}
	return slices.Concat(resp.AppendCommand(nil, "SELECT", strconv.Itoa(max(0, h.DB()))), lost)
}

// keep appends them to the file, as long as that is within its limit. What fails must not keep the copy out.
func (r *Replica) keep(l loss) {
	if l.commands == nil {
		return
	}
	name := shell.PathInDir(r.Config, discardedFile)
	had := int64(0)
	if info, err := r.FS.Stat(name); err == nil {
		had = info.Size()
	}
	if had+l.bytes > l.limit {
		r.Log.Warnf("They are not kept: %s has %d bytes already, and replica-keep-discarded-bytes is %d", name, had, l.limit)
		return
	}
	f, err := r.FS.OpenAppend(name, 0o600)
	if err == nil {
		_, err = f.Write(l.commands)
		err = errors.Join(err, f.Sync(), f.Close())
	}
	if err != nil {
		r.Log.Warn().Err(err).Str("file", name).Msg("The discarded writes are not kept")
		return
	}
	r.Log.Warn().Str("file", name).Int64("bytes", l.bytes).Msg("The discarded writes are kept")
}
