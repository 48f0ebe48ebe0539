package envelope

// SetFree overrides expansionFree, the number of decompressed bytes that are exempt from the limit on the compression
// ratio.
func (r *Reader) SetFree(bytes int64) { r.free = bytes }

// SetFree overrides expansionFree, the number of decompressed bytes that are exempt from the limit on the compression
// ratio.
func (w *Writer) SetFree(bytes int64) { w.free = bytes / 2 }
