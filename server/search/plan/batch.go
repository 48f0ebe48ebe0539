package plan

import "encoding/binary"

// Batch is a run of changes to documents, copied out of the keyspace so that they can be indexed outside the engine
// lock. A change is a document's number, whether the document exists, and for one that does the value of each field of
// the schema, behind its length.
type Batch struct {
	buf     []byte
	changes int
}

// Len returns how many changes the batch has.
func (b *Batch) Len() int { return b.changes }

// Bytes returns their size.
func (b *Batch) Bytes() int { return len(b.buf) }

// Delete adds the end of a document.
func (b *Batch) Delete(doc uint32) { b.add(doc, 0, nil) }

// Set adds a document with its values, as AppendValue has joined them.
func (b *Batch) Set(doc uint32, values []byte) { b.add(doc, 1, values) }

func (b *Batch) add(doc uint32, exists byte, values []byte) {
	b.buf = append(append(binary.LittleEndian.AppendUint32(b.buf, doc), exists), values...)
	b.changes++
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() { b.buf, b.changes = b.buf[:0], 0 }

// AppendValue appends the value of a document's next field. An empty value is the same as none.
func AppendValue(values, value []byte) []byte {
	return append(binary.AppendUvarint(values, uint64(len(value))), value...)
}

// each yields the changes. values has room for every field, and is nil for a document that is gone.
func (b *Batch) each(values [][]byte, yield func(doc uint32, values [][]byte)) {
	for rest := b.buf; len(rest) > 0; {
		doc, exists := binary.LittleEndian.Uint32(rest), rest[4] == 1
		if rest = rest[5:]; !exists {
			yield(doc, nil)
			continue
		}
		for i := range values {
			n, at := binary.Uvarint(rest)
			values[i], rest = rest[at:at+int(n)], rest[at+int(n):]
		}
		yield(doc, values)
	}
}
