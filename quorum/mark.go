package quorum

import (
	"encoding/binary"
	"hash/crc32"

	"valkey/internal/vfs"
)

// mark says, in a file beside the log, which write was durable last. A log that ends before it has lost writes on
// which others rely: from the log alone that looks like a torn end, or like nothing at all. It is written after the
// log's sync and not synced itself, so it costs no time and may be late, but never says too much.
type mark struct {
	file vfs.File
	size int
}

// A record is the number of a write and a checksum; the highest counts. markMax bounds the file.
const (
	markRecord = 12
	markMax    = 4096 / markRecord * markRecord
)

// open reads the file, or makes it.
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

// set notes a write. Where that fails a loss may go unnoticed, and nothing else is wrong.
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
