package rdb

import "io"

// stringValue reads the value of a string key. A long one goes to ReadOptions.LongString, if that is set.
func (r *Reader) stringValue(it *Item) error {
	n, coded, err := r.in.length()
	if err != nil {
		return err
	}
	if coded && n == codeLZF && r.o.LongCompressed {
		return r.compressedString(it)
	}
	if coded || n <= blockBytes || r.o.LongString == nil {
		it.Value, err = r.in.stringBehind(n, coded)
		return err
	}
	it.DB, it.Begun = r.db, true
	for w := r.o.LongString(*it, n); n > 0 && err == nil; {
		var piece []byte
		if piece, err = r.in.take(min(n, blockBytes)); err == nil {
			n -= uint64(len(piece))
			_, err = w.Write(piece)
		}
	}
	return err
}

func (r *Reader) compressedString(it *Item) error {
	length, size, err := r.in.lzfHead()
	if err != nil {
		return err
	}
	if size <= blockBytes {
		it.Value.text, err = r.in.lzfBody(length, size)
		return err
	}
	it.DB, it.Begun = r.db, true
	return r.in.expandTo(r.o.LongString(*it, size), length, size)
}

// expandTo decompresses the next length bytes to w, which must give size bytes. Of its output it keeps only what a
// match can refer to.
func (in *input) expandTo(w io.Writer, length, size uint64) error {
	const stepBytes = 1 << 10
	window := make([]byte, lzfDistanceMax+(stepBytes+lzfLiteralMax)*lzfRatioMax)
	var src []byte
	for kept := 0; length > 0; {
		more, err := in.take(min(length, stepBytes))
		if err != nil {
			return err
		}
		length -= uint64(len(more))
		src = append(src, more...)
		at, used, end := kept, 0, len(src)
		if length > 0 {
			end -= lzfLiteralMax // A piece that begins later may be incomplete.
		}
		for used >= 0 && used < end {
			at, used = anyPiece(window, src, at, used)
		}
		if used < 0 || uint64(at-kept) > size {
			return in.corrupt(lzfDamaged)
		}
		if _, err := w.Write(window[kept:at]); err != nil {
			return err
		}
		size -= uint64(at - kept)
		src = src[:copy(src, src[used:])]
		kept = copy(window, window[max(at-lzfDistanceMax, 0):at])
	}
	if size > 0 {
		return in.corrupt(lzfDamaged)
	}
	return nil
}
