package keyrestore

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
)

// keyBatch holds changes in one database of one primary, whose index in job.targets is target.
type keyBatch struct {
	target, db int
	changes    []keyChange
}

// batchQueue keeps batches in a scratch file, and returns them in order.
type batchQueue struct {
	file interface {
		io.Writer
		io.ReaderAt
	}
	waiting []storedBatch
	// offset is where the first waiting batch begins.
	offset int64

	// buf and changes are reused from batch to batch.
	buf     []byte
	changes []keyChange
}

type storedBatch struct {
	target, db, bytes int
	sum               uint32
}

func (q *batchQueue) push(b keyBatch) error {
	out := q.buf[:0]
	for i := range b.changes {
		c := &b.changes[i]
		out = appendValue(appendValue(appendBytes(out, c.key), &c.old), &c.wanted)
	}
	q.buf = out
	q.waiting = append(q.waiting, storedBatch{b.target, b.db, len(out), crc32.ChecksumIEEE(out)})
	_, err := q.file.Write(out)
	return err
}

func appendBytes(out, p []byte) []byte { return append(binary.AppendVarint(out, int64(len(p))), p...) }

func appendValue(out []byte, v *keyValue) []byte {
	return binary.AppendVarint(binary.AppendVarint(appendBytes(out, v.payload), v.expireAt), v.memory)
}

// pop returns the first waiting batch, which is valid until the next call.
func (q *batchQueue) pop() (keyBatch, error) {
	b := q.waiting[0]
	q.buf = slices.Grow(q.buf[:0], b.bytes)[:b.bytes]
	if _, err := q.file.ReadAt(q.buf, q.offset); err != nil {
		return keyBatch{}, err
	}
	if crc32.ChecksumIEEE(q.buf) != b.sum {
		return keyBatch{}, errors.New("the disk has damaged the list of changes")
	}
	q.waiting = q.waiting[1:]
	q.offset += int64(b.bytes)
	q.changes = q.changes[:0]
	for in := batchReader(q.buf); len(in) > 0; {
		q.changes = append(q.changes, keyChange{key: in.bytes(), old: in.value(), wanted: in.value()})
	}
	return keyBatch{b.target, b.db, q.changes}, nil
}

// batchReader is the unread rest of a batch whose checksum is right.
type batchReader []byte

func (r *batchReader) number() int64 {
	n, length := binary.Varint(*r)
	*r = (*r)[length:]
	return n
}

func (r *batchReader) bytes() []byte {
	n := r.number()
	p := (*r)[:n]
	*r = (*r)[n:]
	return p
}

func (r *batchReader) value() keyValue {
	return keyValue{payload: r.bytes(), expireAt: r.number(), memory: r.number()}
}
