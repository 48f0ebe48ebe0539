package aof

import (
	"fmt"
	"hash/fnv"
	"io"

	"valkey/internal/vfs"
)

// Fingerprint identifies a file by its size and its two ends, where a snapshot has its time and its checksum. It is
// empty for a file that cannot be read.
type Fingerprint string

// FingerprintOf reads both ends of the named file.
func FingerprintOf(fsys vfs.FS, name string) Fingerprint {
	const endBytes = 1024
	info, err := fsys.Stat(name)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	f, err := fsys.Open(name)
	if err != nil {
		return ""
	}
	defer func() { _ = f.Close() }() // The file is only read.
	sum := fnv.New64a()
	for _, start := range []int64{0, max(info.Size()-endBytes, 0)} {
		if _, err := io.Copy(sum, io.NewSectionReader(f, start, endBytes)); err != nil {
			return ""
		}
	}
	return Fingerprint(fmt.Sprintf("%d-%016x", info.Size(), sum.Sum64()))
}
