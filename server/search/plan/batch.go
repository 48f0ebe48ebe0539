package plan

import "encoding/binary"

// Batch is a run of changes to documents, copied out of the keyspace so that they can be indexed outside the engine
// lock. A change is a document's number, whether the document exists, and for one that does its values: one for each
// field of the schema, and then that of its ScoreField, if it has one.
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

// AppendValue appends the value of a document's next field; nil is none.
func AppendValue(values, value []byte) []byte {
	if value == nil {
		return append(values, 0)
	}
	return append(binary.AppendUvarint(values, uint64(len(value))+1), value...)
}

// each yields the changes. values has room for every field, and is nil for a document that is gone.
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
