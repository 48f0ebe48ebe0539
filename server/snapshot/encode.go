package snapshot

import (
	"math/rand/v2"
	"time"

	"valkey/internal/wake"
)

// encode is the job's goroutine.
func (j *Job) encode() {
	err := j.write()
	if err != nil {
		j.fail(err) // the spiller ends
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

// notify has the engine lock's side look at the job.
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
			_ = j.enc.Seal(&j.tail) // End returns its error too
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
			if j.o.KeyDelay() != 0 { // a reader must not wait for a buffer that fills that slowly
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

// done takes back a chunk and wakes the walk if it waits for room.
func (j *Job) done(c *chunk) {
	j.queue.done(c)
	j.roomMade()
}

// roomMade wakes the walk if it waits and there is room. Either goroutine may have made the last of it.
func (j *Job) roomMade() {
	if j.waiting.Load() && j.roomy() && j.waiting.CompareAndSwap(true, false) {
		j.notify()
	}
}

// rareMicroseconds draws how many of some keys cost a microsecond, one in so many.
func rareMicroseconds(oneIn int64, keys int) (d time.Duration) {
	for range keys {
		if rand.Int64N(oneIn) == 0 {
			d += time.Microsecond
		}
	}
	return d
}
