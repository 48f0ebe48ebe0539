package keep

import "encoding/binary"

// Lists has the names of a session's channels, patterns and shard channels. A new name goes to the end of its list,
// and a removal moves the last name into the gap. So a front port can keep a copy without ever searching it.
type Lists [3][]string

// ChangeLog is a stretch of the changes to a session's Lists. A position counts the bytes of all changes since the
// session came to its server. The bytes are never overwritten, so a copy of a ChangeLog stays valid.
type ChangeLog struct {
	// From is the position at which Changes begins.
	From    uint64
	Changes []byte
}

// A change begins with one of these bytes. For an addition or a removal, the number of the list is added to it.
const (
	changeClear  = 0x00
	changeAdd    = 0x10 // The name follows, as a text.
	changeRemove = 0x20 // The name's index follows.
	listMask     = 0x0f
)

// End returns the position after the last change.
func (l *ChangeLog) End() uint64 { return l.From + uint64(len(l.Changes)) }

// Restart replaces the changes by ones that build lists from nothing, and so need no earlier ones.
func (l *ChangeLog) Restart(lists Lists) {
	const overheadBytes = 2 // for a name of up to 127 bytes
	l.From, l.Changes = l.End(), append(make([]byte, 0, 1+lists.bytes(overheadBytes)), changeClear)
	for list, names := range lists {
		for _, name := range names {
			l.Add(list, name)
		}
	}
}

// Add records that a name was appended to a list.
func (l *ChangeLog) Add(list int, name string) {
	l.Changes = appendText(append(l.Changes, changeAdd+byte(list)), name)
}

// Remove records that the name at index was removed from a list.
func (l *ChangeLog) Remove(list, index int) {
	l.Changes = binary.AppendUvarint(append(l.Changes, changeRemove+byte(list)), uint64(index))
}

// DropBefore drops any changes before position.
func (l *ChangeLog) DropBefore(position uint64) {
	switch {
	case position >= l.End():
		l.From, l.Changes = l.End(), nil
	case position > l.From:
		l.From, l.Changes = position, l.Changes[position-l.From:]
	}
}

// Extend makes l end as next does. It keeps its earlier changes if they reach those of next.
func (l *ChangeLog) Extend(next ChangeLog) {
	if next.From < l.From || next.From > l.End() || next.End() < l.End() {
		*l = ChangeLog{From: next.From}
	}
	next.DropBefore(l.End())
	l.Changes = append(l.Changes, next.Changes...)
}

// apply brings the lists from position to the end of log. It reports false if changes are missing or malformed.
func (l *Lists) apply(log ChangeLog, position uint64) bool {
	log.DropBefore(position)
	if restarts := len(log.Changes) > 0 && log.Changes[0] == changeClear; log.From != position && !restarts {
		return false
	}
	f := Fields{Rest: log.Changes}
	for len(f.Rest) > 0 {
		change := f.Number()
		switch list := change & listMask; {
		case change == changeClear:
			*l = Lists{}
		case list >= uint64(len(l)):
			return false
		case change-list == changeAdd:
			l[list] = append(l[list], string(f.Text()))
		case change-list != changeRemove || !l.remove(list, f.Number()):
			return false
		}
	}
	return !f.Failed
}

func (l *Lists) remove(list, index uint64) bool {
	names := l[list]
	if index >= uint64(len(names)) {
		return false
	}
	last := len(names) - 1
	names[index] = names[last]
	names[last] = ""
	l[list] = names[:last]
	return true
}

// bytes returns the total length of the names, plus overheadBytes for each.
func (l *Lists) bytes(overheadBytes int) (n int) {
	for _, names := range l {
		for _, name := range names {
			n += len(name) + overheadBytes
		}
	}
	return n
}
