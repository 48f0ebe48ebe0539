package bloom

import (
	"errors"

	"valkey/store"
)

// The argument of BF.LOAD is a version byte, the settings and the number of filters; then for each filter the length
// of its bitmap, the bitmap, its items and its capacity. Numbers are little-endian, and counts have 8 bytes.
const (
	dumpVersion = 1
	countBytes  = 8
)

var (
	// ErrVersion means an argument of BF.LOAD in another format.
	ErrVersion = errors.New("the dump has an unknown version")

	errShort = errors.New("the dump ends too early")
)

// appendDump appends the BF.LOAD argument for the value that consists of elements.
func appendDump(b []byte, elements []store.Element) []byte {
	b = append(append(b, dumpVersion), elements[0].Key[:settingsBytes]...)
	countAt, filters := len(b), uint64(0)
	b = le.AppendUint64(b, 0)
	for _, e := range elements {
		d := describedBy(e)
		if e.Num == 0 {
			filters++
			b = le.AppendUint64(b, uint64(bitmapHeaderBytes)+uint64(d.Bytes))
			b = appendBitmapHeader(b, d.Shape, &d.Seed)
		}
		b = append(b, e.Value...)
		if int(e.Num) == d.pages()-1 {
			b = d.appendCounts(b)
		}
	}
	le.PutUint64(b[countAt:], filters)
	return b
}

// Dump is a validated BF.LOAD argument. It points into the argument's memory.
type Dump struct {
	elements []store.Element
	// Size is what Bloom.Size returns for the loaded value.
	Size int64
}

// ParseDump validates an argument of BF.LOAD. Bytes after the last filter are ignored, as in valkey-bloom.
func ParseDump(p []byte) (dump Dump, err error) {
	if len(p) > 0 && p[0] != dumpVersion {
		return dump, ErrVersion
	}
	if len(p) < 1+settingsBytes+countBytes {
		return dump, errShort
	}
	filters, bytes := le.Uint64(p[1+settingsBytes:]), int64(0)
	d, err := newDecoder(settingsAt(p[1:]), filters, func(e store.Element) error {
		dump.elements, bytes = append(dump.elements, e), bytes+int64(len(e.Value))
		return nil
	})
	if err != nil {
		return dump, err
	}
	for p = p[1+settingsBytes+countBytes:]; d.left > 0; {
		if len(p) < countBytes+countsBytes || le.Uint64(p) > uint64(len(p)-countBytes-countsBytes) {
			return dump, errShort
		}
		bitmap := p[countBytes:][:le.Uint64(p)]
		d.setCounts(p[countBytes+len(bitmap):])
		p = p[countBytes+len(bitmap)+countsBytes:]
		if err := d.accept(bitmap); err != nil {
			return dump, err
		}
		_ = d.emit(bitmap) // The callback above never fails.
	}
	dump.Size = Size(int(filters), bytes)
	return dump, nil
}

// Load builds the dumped value in an empty body.
func (d Dump) Load(ed *store.Edit) {
	for _, e := range d.elements {
		_ = Kind{}.Add(ed, e) // Add never fails.
	}
}
