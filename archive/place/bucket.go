package place

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"github.com/minio/minio-go/v7"
)

// bucket keeps objects in S3. It uses the library's single requests, which buffer nothing.
type bucket struct {
	core *minio.Core
	name string
	// prefix is empty, or ends with a slash.
	prefix string
	// doubtful has the keys whose upload has begun, and is not known to have succeeded.
	doubtful sync.Map
}

func (b *bucket) String() string { return b.address("") }

func (b *bucket) address(name string) string {
	return strings.TrimSuffix("s3://"+b.name+"/"+b.prefix+name, "/")
}

// explain adds the action and its object to an error, if there is one.
func (b *bucket) explain(action, name string, err error) error {
	switch code := minio.ToErrorResponse(err).Code; {
	case err == nil:
		return nil
	case code == minio.NoSuchKey:
		err = fs.ErrNotExist
	case code != "":
		err = fmt.Errorf("%s answers %s: %w", b.core.EndpointURL().Host, code, err)
	}
	return fmt.Errorf("cannot %s %s: %w", action, b.address(name), err)
}

// Prepare checks that the bucket can be read. The id comes from the address, since writers could not agree on a stored
// one without a conditional PUT.
func (b *bucket) Prepare(ctx context.Context) (string, error) {
	if _, err := b.List(ctx, ""); err != nil {
		return "", err
	}
	sum := sha256.Sum256([]byte(strings.ToLower(b.core.EndpointURL().Host) + " " + b.String()))
	return hex.EncodeToString(sum[:idBytes]), nil
}

func (b *bucket) List(ctx context.Context, folder string) ([]Entry, error) {
	if err := checkFolderName(folder); err != nil {
		return nil, err
	}
	options := minio.ListObjectsOptions{Prefix: b.prefix, FetchOwner: new(false)}
	if folder != "" {
		options.Prefix += folder + "/"
	}
	var entries []Entry
	err := retry(ctx, func() error {
		entries = nil
		for object := range b.core.ListObjectsIter(ctx, b.name, options) {
			if object.Err != nil {
				return object.Err
			}
			name, isFolder := strings.CutSuffix(strings.TrimPrefix(object.Key, options.Prefix), "/")
			if !isHidden(name) {
				entries = append(entries, Entry{Name: name, Bytes: object.Size, IsFolder: isFolder})
			}
		}
		// A listing that is cancelled just ends.
		return ctx.Err()
	})
	if err != nil {
		return nil, b.explain("list", folder, err)
	}
	slices.SortFunc(entries, func(x, y Entry) int { return strings.Compare(x.Name, y.Name) })
	// Some services repeat a folder on the next page.
	return slices.Compact(entries), nil
}

func (b *bucket) Delete(ctx context.Context, names []string) error {
	if err := checkNames(names...); err != nil {
		return err
	}
	for batch := range slices.Chunk(names, deletionsMax) {
		if err := retry(ctx, func() error { return b.deleteBatch(ctx, batch) }); err != nil {
			return err
		}
	}
	return nil
}

func (b *bucket) deleteBatch(ctx context.Context, names []string) error {
	objects := make(chan minio.ObjectInfo, len(names))
	for _, name := range names {
		objects <- minio.ObjectInfo{Key: b.prefix + name}
	}
	close(objects)
	var first error
	// The library's goroutines end only when all results are taken.
	for failure := range b.core.RemoveObjects(ctx, b.name, objects, minio.RemoveObjectsOptions{}) {
		if first == nil && minio.ToErrorResponse(failure.Err).Code != minio.NoSuchKey {
			first = b.explain("delete", strings.TrimPrefix(failure.ObjectName, b.prefix), failure.Err)
		}
	}
	if first != nil {
		return first
	}
	return ctx.Err()
}
