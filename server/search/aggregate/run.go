package aggregate

// run is the state of one execution. After an error every stage ends as soon as it can.
type run struct {
	stop           func() bool
	hasRoom, claim func(n int) bool
	steps          int
	err            error

	// bytes is the memory that the run holds now. The run fails when it exceeds bytesMax.
	bytes     int
	peakBytes int
	// rowBytes is the part of bytes that expressions have allocated for the current row.
	rowBytes int

	// total is the number of rows that the counter stage has seen. It stays 0 unless Source.Count asks for the total.
	total int
	// random is the state of the splitmix generator that RANDOM_SAMPLE draws from.
	random uint64
	// stack holds the arguments of the function calls in progress, the innermost last.
	stack []Value
}

// step counts n units of work, polls r.stop every pollSteps units, and reports whether the run continues.
func (r *run) step(n int) bool {
	r.steps += n
	if r.steps >= pollSteps {
		r.steps = 0
		if r.err == nil && r.stop != nil && r.stop() {
			r.err = ErrStopped
		}
	}
	return r.err == nil
}

// read charges the run for the work of processing v, in proportion to its size. It returns v, or Null if the run has
// failed.
func (r *run) read(v Value) Value {
	if !r.step(1 + len(v.text)/64 + len(v.Items())) {
		return null()
	}
	return v
}

// take counts memory that a stage keeps, and reports whether the run continues.
func (r *run) take(bytes int) bool {
	r.bytes += bytes
	more := r.bytes - r.peakBytes
	r.peakBytes = max(r.peakBytes, r.bytes)
	switch {
	case r.err != nil:
	case r.bytes > bytesMax:
		r.err = errMemory
	case more > 0 && r.claim != nil && !r.claim(more):
		r.err = errNoRoom
	}
	return r.afford(bytes)
}

func (r *run) release(bytes int) { r.bytes -= bytes }

// takeForRow is like take, for the result of an expression: nextRow releases the bytes again. A stage that keeps the
// result longer must count it again with take.
func (r *run) takeForRow(bytes int) bool {
	r.rowBytes += bytes
	return r.take(bytes)
}

// nextRow releases the memory that expressions took for the previous row. Every producer of rows (the input, GROUPBY
// and SORTBY) calls it before each row.
func (r *run) nextRow() {
	r.release(r.rowBytes)
	r.rowBytes = 0
}

// afford fails the run if the process cannot allocate the given bytes, and reports whether the run continues.
func (r *run) afford(bytes int) bool {
	if r.err == nil && r.hasRoom != nil && !r.hasRoom(bytes) {
		r.err = errNoRoom
	}
	return r.err == nil
}
