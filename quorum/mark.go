package quorum

import (
	"encoding/binary"
	"hash/crc32"

	"valkey/internal/vfs"
)

// mark records the number of the last durable write, in a file beside the log. A log that ends before that write has
// lost data on which others rely; from the log alone, that would look like a torn write or like no damage at all. The
// mark is written after the log's fsync and is not synced itself. So it is cheap and may lag, but is never ahead.
type mark struct {
	file vfs.File
	size int
}

// The mark file is a series of records of markRecord bytes: a write's number and a checksum. The highest number counts.
// markMax limits the file's size.
const (
	markRecord = 12
	markMax    = 4096 / markRecord * markRecord
)

// open opens or creates the mark file, and returns the number of the last write known to be durable, or 0.
func (m *mark) open(fsys vfs.FS, name string) (durable uint64, err error) {
	if m.file, err = fsys.OpenAppend(name, 0o600); err != nil {
		return 0, err
	}
	b, err := vfs.ReadFile(fsys, name, 2*markMax)
	if err != nil {
		return 0, err
	}
	for m.size = len(b); len(b) >= markRecord; b = b[markRecord:] {
		n := binary.LittleEndian.Uint64(b)
		if binary.LittleEndian.Uint32(b[8:]) == crc32.Checksum(b[:8], castagnoli) {
			durable = max(durable, n)
		}
	}
	return durable, nil
}

// set records that the write with the given number is durable. Errors are ignored: at worst, a later loss of writes
// goes unnoticed.
func (m *mark) set(number uint64) {
	if m.size >= markMax || m.size%markRecord != 0 {
		if m.file.Truncate(0) != nil {
			return
		}
		m.size = 0
	}
	b := binary.LittleEndian.AppendUint64(nil, number)
	b = binary.LittleEndian.AppendUint32(b, crc32.Checksum(b, castagnoli))
	n, err := m.file.Write(b)
	m.size += n
	if err != nil {
		m.size = markMax
	}
}
