package fakes3

import (
	"io"
	"slices"
	"sync"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

// objects is a backend that records which keys are overwritten.
type objects struct {
	gofakes3.Backend

	mu          sync.Mutex
	overwritten []string
}

func newObjects(folder string) (*objects, error) {
	o := &objects{Backend: s3mem.New()}
	if folder != "" {
		o.Backend = onDisk{Backend: o.Backend, folder: folder}
	}
	return o, o.CreateBucket(Bucket)
}

func (o *objects) overwrittenKeys() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.overwritten)
}

// PutObject keeps the first content of a key. The backend's condition also catches two writers at once.
func (o *objects) PutObject(
	bucket, key string, meta map[string]string, input io.Reader, size int64, _ *gofakes3.PutConditions,
) (gofakes3.PutObjectResult, error) {
	result, err := o.Backend.PutObject(bucket, key, meta, input, size, &gofakes3.PutConditions{IfNoneMatch: new("*")})
	if !gofakes3.HasErrorCode(err, gofakes3.ErrPreconditionFailed) {
		return result, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.overwritten = append(o.overwritten, key)
	return result, nil
}
