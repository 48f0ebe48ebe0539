package core

import "slices"

// Restore describes a planned restore, and the settings of a server that it reaches.
type Restore struct {
	// Whole is true if a dump of Bytes replaces all data. Otherwise Bytes of writes are appended to the AOF.
	Whole bool
	Bytes int64
	// RewriteAt is the size at which the AOF is rewritten, or 0 if it never is.
	RewriteAt int64
	// Keeps is true if the server keeps the AOF, should the restore lead to a new one.
	Keeps bool
	// Saves is true if the server also saves an RDB file.
	Saves bool
}

// Cost returns the index of the latest log that would go for the restore, or -1 if all stay. The last of logs is the
// current AOF. held and passing are as for [Room.ForReplaced].
func (r Restore) Cost(logs []Log, room Room, held, passing int64) int {
	logs = slices.Clone(logs)
	last := len(logs) - 1
	current, newBase := &logs[last], r.Bytes
	if room.Total == 0 {
		room.Free = unlimited
	}
	room.Free += current.Base + current.Writes
	current.Restored = r.Whole
	if !r.Whole {
		current.Writes += r.Bytes
		newBase = max(current.Base, r.Bytes)
	}
	size, save := current.Base+current.Writes, int64(0)
	if r.Saves {
		save = newBase
	}
	switch isReplaced := r.Whole || r.RewriteAt > 0 && size >= r.RewriteAt; {
	case !isReplaced:
		return latestDropped(SparingRestored(logs[:last]), room.Free-size-save)
	case !r.Keeps:
		return last
	}
	room.Free -= newBase
	duringRewrite := latestDropped(SparingRestored(logs[:last]), room.Free-size)
	duringSave := latestDropped(SparingRestored(logs), room.Free-save)
	return max(duringRewrite, duringSave, latestDropped(logs, room.ForReplaced(held, passing)))
}

func latestDropped(logs []Log, budget int64) int {
	return slices.Max(append(Shrink(logs, budget).Drop, -1))
}
