package keep

import "encoding/binary"

// Fields reads varints, and texts that are preceded by their length. After a failure it returns zeros.
type Fields struct {
	Rest   []byte
	Failed bool
}

// Fail marks the input as malformed, and drops the rest.
func (f *Fields) Fail() { f.Rest, f.Failed = nil, true }

// Number reads a varint.
func (f *Fields) Number() uint64 {
	n, width := binary.Uvarint(f.Rest)
	if width <= 0 {
		f.Fail()
		return 0
	}
	f.Rest = f.Rest[width:]
	return n
}

// UpTo reads a varint, and fails if that exceeds limit.
func (f *Fields) UpTo(limit int64) int64 {
	n := f.Number()
	if n > uint64(limit) {
		f.Fail()
		return 0
	}
	return int64(n)
}

// Offset reads a replication offset. The limit keeps a forged one from overflowing.
func (f *Fields) Offset() int64 { return f.UpTo(1<<62 - 1) }

// Take reads n bytes, without copying them.
func (f *Fields) Take(n uint64) (taken []byte) {
	if n > uint64(len(f.Rest)) {
		f.Fail()
		return nil
	}
	taken, f.Rest = f.Rest[:n], f.Rest[n:]
	return taken
}

// Text reads a length, and takes so many bytes.
func (f *Fields) Text() []byte { return f.Take(f.Number()) }

func appendText[T string | []byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}
