package snapshot

import (
	"math/rand/v2"
	"time"

	"valkey/internal/wake"
)

// encode is the job's goroutine. It writes the snapshot, finishes the Target, and sets the result.
func (j *Job) encode() {
	err := j.write()
	if err != nil {
		j.fail(err) // This also stops the spiller.
		err = *j.failed.Load()
	}
	j.spiller.end()
	j.spiller.close()
	if err = j.out.Finish(err); err != nil {
		j.fail(err)
	}
	j.result.Err = err
	j.result.Bytes = j.enc.Written()
	j.result.Spilled = j.spiller.written()
	close(j.ended)
	j.notify()
}

// notify asks for another call of Step, from Drain or through Options.Wake.
func (j *Job) notify() {
	wake.Up(j.progress)
	if j.o.Wake != nil {
		j.o.Wake()
	}
}

func (j *Job) write() error {
	if err := j.out.Open(); err != nil {
		return err
	}
	if err := j.enc.Begin(); err != nil {
		return err
	}
	var slow pace
	for {
		c, over := j.queue.next()
		switch {
		case j.failed.Load() != nil:
			if c != nil {
				j.queue.done(c)
			}
			return *j.failed.Load()
		case over:
			_ = j.enc.Seal(&j.tail) // End returns the same error.
			return j.enc.End()
		case c == nil:
			select {
			case <-j.wake:
			case <-j.quit:
			}
			continue
		}
		var err error
		if c.resident == nil {
			err = j.spiller.copyTo(j.enc, c)
		} else if err = j.enc.Seal(c.draft); err == nil {
			j.encoded.Add(int64(c.keys))
			if j.o.KeyDelay() != 0 { // With KeyDelay the buffer fills slowly, so flush it for the reader.
				err = j.enc.Flush()
			}
			slow.wait(j.o.KeyDelay, c.keys, j.quit)
		}
		j.done(c)
		if err != nil {
			return err
		}
	}
}

// done recycles a chunk that has been written, and wakes the walk over the keys if that waits for space in the queue.
func (j *Job) done(c *chunk) {
	j.queue.done(c)
	j.roomMade()
}

// roomMade wakes the walk over the keys if that is paused and the queue has enough space. Both the encoder and the
// spiller (which moves queued data to a file) call it, since either may have freed that space.
func (j *Job) roomMade() {
	if j.waiting.Load() && j.roomy() && j.waiting.CompareAndSwap(true, false) {
		j.notify()
	}
}

// rareMicroseconds returns a random delay for a number of keys, each of which costs a microsecond with probability
// 1/oneIn.
func rareMicroseconds(oneIn int64, keys int) (d time.Duration) {
	for range keys {
		if rand.Int64N(oneIn) == 0 {
			d += time.Microsecond
		}
	}
	return d
}
