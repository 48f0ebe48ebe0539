package envelope

import (
	"encoding/binary"
	"io"
	"slices"

	"github.com/pierrec/lz4/v4"
)

// linkedFrame is the header of an LZ4 frame without checksums, whose blocks of up to 64 KiB may refer to earlier ones.
const linkedFrame = "\x04\x22\x4d\x18\x40\x40\xc0"

// A block begins with its length in four bytes. The highest bit says that the block is stored uncompressed.
const (
	lengthBytes = 4
	storedBit   = 1 << 31
)

// linkedLZ4 is the encoder of an LZ4 replication stream, with blocks that refer to earlier data. The lz4 package's
// writer compresses each block independently, which gains nothing when a block is a single command, as it usually is.
type linkedLZ4 struct {
	to io.Writer
	// recent is the latest input, up to recentBytes of it. It is the dictionary for the next block.
	recent []byte
	block  []byte
}

func newLinkedLZ4(to io.Writer) (*linkedLZ4, error) {
	_, err := io.WriteString(to, linkedFrame)
	return &linkedLZ4{to: to, block: make([]byte, lengthBytes+lz4.CompressBlockBound(blockBytes))}, err
}

func (e *linkedLZ4) Write(p []byte) (int, error) {
	for plain := range slices.Chunk(p, blockBytes) {
		if err := e.writeBlock(plain); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (e *linkedLZ4) writeBlock(plain []byte) error {
	before := e.recent
	if len(plain) >= recentBytes { // A long block has enough repetitions itself, and indexing the dictionary takes time.
		before = nil
	}
	n, err := lz4.CompressBlockWithDict(plain, e.block[lengthBytes:], before)
	if err != nil {
		return err
	}
	length := uint32(n)
	if n == 0 || n >= len(plain) {
		n = copy(e.block[lengthBytes:], plain)
		length = uint32(n) | storedBit
	}
	binary.LittleEndian.PutUint32(e.block, length)
	e.recent = append(e.recent, plain[max(0, len(plain)-recentBytes):]...)
	e.recent = slices.Delete(e.recent, 0, max(0, len(e.recent)-recentBytes))
	_, err = e.to.Write(e.block[:lengthBytes+n])
	return err
}

// Flush does nothing, because Write buffers no output.
func (e *linkedLZ4) Flush() error { return nil }

// Close writes the mark that ends a frame.
func (e *linkedLZ4) Close() error {
	_, err := e.to.Write(make([]byte, lengthBytes))
	return err
}
