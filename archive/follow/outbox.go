package follow

import (
	"context"
	"io"
	"sync"
	"time"

	"valkey/archive/object"
	"valkey/archive/place"
	"valkey/internal/wake"
)

const (
	// After slowUploads in a row have each taken over slowUpload, a request for each second cannot keep up. The segments
	// that wait then go in bundles of up to bundleBytesMax of the stream.
	slowUpload     = 700 * time.Millisecond
	slowUploads    = 3
	bundleBytesMax = 256 << 20
)

// outbox uploads objects one at a time and in order, so that an archiver's death leaves no hole.
type outbox struct {
	// added wakes the uploads. It is closed after the last add.
	added chan struct{}
	mu    sync.Mutex
	queue []upload
}

type upload struct {
	name    string
	content *io.SectionReader
	// chain and segment are zero for other objects than segments.
	chain   string
	segment object.Segment
	// done, unless nil, is called once the object is stored or given up.
	done func(isStored bool)
}

func (o *outbox) add(u upload) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queue = append(o.queue, u)
	wake.Up(o.added)
}

// take removes the next upload. If mayJoin is set, it adds those that can share the bundle whole with it.
func (o *outbox) take(mayJoin bool) (batch []upload, whole object.Segment) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.queue) == 0 {
		return nil, whole
	}
	n, first := 1, o.queue[0]
	for whole = first.segment; mayJoin && first.chain != "" && n < len(o.queue) && o.queue[n].chain == first.chain; n++ {
		joined, ok := whole.Join(o.queue[n].segment)
		if !ok || joined.End-joined.Start > bundleBytesMax {
			break
		}
		whole = joined
	}
	batch, o.queue = o.queue[:n:n], o.queue[n:]
	return batch, whole
}

// uploader empties an outbox.
type uploader struct {
	to      place.Place
	trouble trouble
	// spool has room for bundles. It is nil if none may be made.
	spool *spool
	// slow counts the last uploads that were slow.
	slow int
}

// run uploads until o.added is closed. It returns how many objects it has given up because ctx has ended.
func (u *uploader) run(ctx context.Context, o *outbox) (left int) {
	for range o.added {
		for {
			batch, whole := o.take(u.spool != nil && u.slow >= slowUploads)
			if batch == nil {
				break
			}
			left += u.store(ctx, batch, whole)
		}
	}
	return left
}

func (u *uploader) store(ctx context.Context, batch []upload, whole object.Segment) (left int) {
	isBundled := len(batch) > 1 && u.putBundle(ctx, batch, whole)
	for _, one := range batch {
		isStored := isBundled || u.put(ctx, one.name, one.content) == nil
		if !isStored {
			left++
		}
		if one.done != nil {
			one.done(isStored)
		}
	}
	return left
}

// putBundle fails if ctx ends, or if the spool has no room. The segments can then still go one by one.
func (u *uploader) putBundle(ctx context.Context, batch []upload, whole object.Segment) (isStored bool) {
	file, err := u.spool.create()
	if err != nil {
		return false
	}
	defer file.release()
	sum := object.NewChecksum()
	for _, one := range batch {
		if object.AddMember(io.MultiWriter(file, sum), one.segment, one.content) != nil {
			return false
		}
	}
	whole.Checksum = sum.Sum32()
	return u.put(ctx, whole.Name(batch[0].chain), file.from(0)) == nil
}

// put stores an object, and fails only if ctx ends.
func (u *uploader) put(ctx context.Context, name string, content *io.SectionReader) error {
	return u.trouble.retry(ctx, func() error {
		began := time.Now()
		err := u.to.Put(ctx, name, io.NewSectionReader(content, 0, content.Size()))
		if err == nil && time.Since(began) > slowUpload {
			u.slow++
		} else if err == nil {
			u.slow = 0
		}
		return err
	})
}
