package keep

import "encoding/binary"

// fields reads varints, and texts that are preceded by their length. After a failure it returns zeros.
type fields struct {
	rest   []byte
	failed bool
}

func (f *fields) fail() { f.rest, f.failed = nil, true }

func (f *fields) number() uint64 {
	n, width := binary.Uvarint(f.rest)
	if width <= 0 {
		f.fail()
		return 0
	}
	f.rest = f.rest[width:]
	return n
}

func (f *fields) text() (text []byte) {
	n := f.number()
	if n > uint64(len(f.rest)) {
		f.fail()
		return nil
	}
	text, f.rest = f.rest[:n], f.rest[n:]
	return text
}

func appendText[T string | []byte](b []byte, text T) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}
