package plan

import "encoding/binary"

// Batch is a sequence of changes to documents, copied out of the keyspace so that they can be indexed outside the
// engine lock. Each change is encoded as the document id, a flag for whether the document exists and, if it does, its
// values: one for each field of the schema, and then the value of the ScoreField if the schema has one.
type Batch struct {
	buf     []byte
	changes int
}

// Len returns how many changes the batch has.
func (b *Batch) Len() int { return b.changes }

// Bytes returns the encoded size of the changes.
func (b *Batch) Bytes() int { return len(b.buf) }

// Delete appends the removal of a document.
func (b *Batch) Delete(doc uint32) { b.add(doc, 0, nil) }

// Set appends a change that gives doc the values, which were encoded by AppendValue.
func (b *Batch) Set(doc uint32, values []byte) { b.add(doc, 1, values) }

func (b *Batch) add(doc uint32, exists byte, values []byte) {
	b.buf = append(append(binary.LittleEndian.AppendUint32(b.buf, doc), exists), values...)
	b.changes++
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() { b.buf, b.changes = b.buf[:0], 0 }

// AppendValue appends the encoded value of a document's next field to values. A nil value means that the field is
// absent.
func AppendValue(values, value []byte) []byte {
	if value == nil {
		return append(values, 0)
	}
	return append(binary.AppendUvarint(values, uint64(len(value))+1), value...)
}

// each decodes the changes in order and passes them to yield. values is a buffer with one element per field; yield gets
// nil instead for a deleted document.
func (b *Batch) each(values [][]byte, yield func(doc uint32, values [][]byte)) {
	for rest := b.buf; len(rest) > 0; {
		doc, exists := binary.LittleEndian.Uint32(rest), rest[4] == 1
		rest = rest[5:]
		if !exists {
			yield(doc, nil)
			continue
		}
		for i := range values {
			n, at := binary.Uvarint(rest)
			values[i], rest = nil, rest[at:]
			if n > 0 {
				values[i], rest = rest[:n-1], rest[n-1:]
			}
		}
		yield(doc, values)
	}
}
