package follow

import (
	"context"
	"io"
	"sync"

	"valkey/archive/place"
	"valkey/internal/wake"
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
	// done, unless nil, is called once the object is stored or given up.
	done func(isStored bool)
}

func (o *outbox) add(u upload) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.queue = append(o.queue, u)
	wake.Up(o.added)
}

func (o *outbox) takeAll() (all []upload) {
	o.mu.Lock()
	defer o.mu.Unlock()
	all, o.queue = o.queue, nil
	return all
}

// run uploads until o.added is closed. It returns how many objects it has given up because ctx has ended.
func (o *outbox) run(ctx context.Context, to place.Place, t trouble) (left int) {
	for range o.added {
		for _, u := range o.takeAll() {
			err := t.put(ctx, to, u.name, u.content)
			if err != nil {
				left++
			}
			if u.done != nil {
				u.done(err == nil)
			}
		}
	}
	return left
}

// put stores an object, and fails only if ctx ends.
func (t *trouble) put(ctx context.Context, to place.Place, name string, content *io.SectionReader) error {
	return t.retry(ctx, func() error { return to.Put(ctx, name, io.NewSectionReader(content, 0, content.Size())) })
}
