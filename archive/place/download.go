package place

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/minio/minio-go/v7"
)

func (b *bucket) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if err := checkNames(name); err != nil {
		return nil, err
	}
	d := &download{ctx: ctx, bucket: b, name: name}
	if err := b.retry(ctx, d.open); err != nil {
		return nil, b.explain("read", name, err)
	}
	return d, nil
}

// download reads an object, and resumes where a connection broke.
type download struct {
	ctx    context.Context
	bucket *bucket
	name   string
	tag    string
	offset int64
	// body is nil after a failure.
	body io.ReadCloser
}

var errOtherRest = errors.New("the connection broke, and the service did not send the rest of the same object")

func (d *download) open() error {
	var options minio.GetObjectOptions
	isResuming := d.offset > 0
	if isResuming {
		options.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
	}
	body, object, header, err := d.bucket.core().GetObject(d.ctx, d.bucket.name, d.bucket.prefix+d.name, options)
	if err != nil {
		return err
	}
	switch part := header.Get("Content-Range"); {
	case !isResuming:
	case object.ETag != d.tag, part != "" && !strings.HasPrefix(part, fmt.Sprintf("bytes %d-", d.offset)):
		err = errOtherRest
	case part == "": // A proxy may know no ranges.
		_, err = io.CopyN(io.Discard, body, d.offset)
	}
	if err != nil {
		_ = body.Close()
		return err
	}
	d.body, d.tag = body, object.ETag
	return nil
}

func (d *download) Read(p []byte) (n int, err error) {
	isAtEnd := false
	err = d.bucket.retry(d.ctx, func() (err error) {
		if d.body == nil {
			if err := d.open(); err != nil {
				return err
			}
		}
		n, err = d.body.Read(p)
		d.offset += int64(n)
		isAtEnd = errors.Is(err, io.EOF)
		if err == nil || isAtEnd {
			return nil
		}
		_ = d.Close()
		if n > 0 {
			return nil
		}
		return err
	})
	if isAtEnd {
		return n, io.EOF
	}
	return n, d.bucket.explain("read", d.name, err)
}

func (d *download) Close() error {
	if d.body == nil {
		return nil
	}
	err := d.body.Close()
	d.body = nil
	return err
}
