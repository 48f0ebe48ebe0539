package object

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
)

// runBytesMax is the longest run: a part of a segment's content in which nothing of the stream is left out. Each run
// is stored as its length, its offset and its bytes. A length of 0 ends the runs, and the object's name follows.
const runBytesMax = 128 << 10

// SegmentWriter writes the content of a segment.
type SegmentWriter struct {
	out *Packer
	// run holds the stream from runAt on.
	run   []byte
	runAt int64
	head  []byte
}

// Begin starts a segment in to, and abandons any that is unfinished.
func (w *SegmentWriter) Begin(to io.Writer, recipients Recipients) (err error) {
	w.run = w.run[:0]
	w.out, err = NewPacker(to, recipients)
	return err
}

// Add appends the bytes that the stream has at offset.
func (w *SegmentWriter) Add(offset int64, b []byte) error {
	for len(b) > 0 {
		if len(w.run) == runBytesMax || offset != w.runAt+int64(len(w.run)) {
			if err := w.endRun(); err != nil {
				return err
			}
			w.runAt = offset
		}
		n := min(len(b), runBytesMax-len(w.run))
		w.run = append(w.run, b[:n]...)
		b, offset = b[n:], offset+int64(n)
	}
	return nil
}

func (w *SegmentWriter) endRun() error {
	if len(w.run) == 0 {
		return nil
	}
	w.head = binary.AppendVarint(w.head[:0], int64(len(w.run)))
	w.head = binary.AppendVarint(w.head, w.runAt)
	if _, err := w.out.Write(w.head); err != nil {
		return err
	}
	_, err := w.out.Write(w.run)
	w.run = w.run[:0]
	return err
}

// Finish completes the content for the object of the given name. It may go beyond that name's End, where a link broke
// inside a transaction.
func (w *SegmentWriter) Finish(name string) error {
	if err := w.endRun(); err != nil {
		return err
	}
	_, err := w.out.Write(append([]byte{0}, name...))
	return cmp.Or(err, w.out.Close())
}

var (
	errRuns      = errors.New("it is not a segment")
	errMisplaced = errors.New("it has the content of another object")
)

// CopySegment writes to commands what the content of the named segment has between two offsets.
func CopySegment(commands io.Writer, content *bufio.Reader, name string, from, to int64) error {
	for {
		length, err := binary.ReadVarint(content)
		if err != nil || length < 0 || length > runBytesMax {
			return errRuns
		}
		if length == 0 {
			break
		}
		at, err := binary.ReadVarint(content)
		if err != nil || at < 0 {
			return errRuns
		}
		for end := at + length; at != end; {
			part, err := content.Peek(int(min(end-at, int64(content.Size()))))
			if err != nil {
				return errRuns
			}
			within := func(offset int64) int64 { return min(max(offset-at, 0), int64(len(part))) }
			if _, err := commands.Write(part[within(from):within(to)]); err != nil {
				return err
			}
			n, _ := content.Discard(len(part)) // They are buffered.
			at += int64(n)
		}
	}
	if own, _ := content.Peek(len(name) + 1); string(own) != name { // The content must end here.
		return errMisplaced
	}
	return nil
}
