package rdb

// Compressor is the compressor, for tests.
type Compressor = compressor

// Compress appends the compressed form of src.
func (z *compressor) Compress(dst, src []byte, limit int) ([]byte, bool) {
	return z.compress(dst, src, limit)
}

// SetBase sets the offset that the compressor adds to the positions in its hash table, so that a test can get near the
// point at which the table is cleared.
func (z *compressor) SetBase(base uint32) { z.base = base }

// Decompress fills dst from src.
func Decompress(dst, src []byte) bool { return decompress(dst, src) }

// RatioMax is the most output bytes that one compressed byte can produce.
const RatioMax = lzfRatioMax
