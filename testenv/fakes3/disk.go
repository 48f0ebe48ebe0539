package fakes3

import (
	"io"
	"os"
	"strings"

	"github.com/johannesboyne/gofakes3"
)

// onDisk keeps content in files, and their paths as the objects of another backend. Unlike gofakes3's own backend for
// files, it never shows half an object or an empty folder. The files of deleted objects stay.
type onDisk struct {
	gofakes3.Backend
	folder string
}

func (d onDisk) PutObject(
	bucket, key string, meta map[string]string, input io.Reader, _ int64, conditions *gofakes3.PutConditions,
) (gofakes3.PutObjectResult, error) {
	file, err := os.CreateTemp(d.folder, "object")
	if err != nil {
		return gofakes3.PutObjectResult{}, err
	}
	defer file.Close()
	if _, err := io.Copy(file, input); err != nil {
		return gofakes3.PutObjectResult{}, err
	}
	path := strings.NewReader(file.Name())
	return d.Backend.PutObject(bucket, key, meta, path, path.Size(), conditions)
}

// find describes an object, and returns the path of its content.
func (d onDisk) find(bucket, key string) (*gofakes3.Object, string, error) {
	object, err := d.Backend.GetObject(bucket, key, nil)
	if err != nil {
		return nil, "", err
	}
	path, err := io.ReadAll(object.Contents)
	if err != nil {
		return nil, "", err
	}
	info, err := os.Stat(string(path))
	if err != nil {
		return nil, "", err
	}
	object.Size = info.Size()
	return object, string(path), nil
}

func (d onDisk) HeadObject(bucket, key string) (*gofakes3.Object, error) {
	object, _, err := d.find(bucket, key)
	return object, err
}

func (d onDisk) GetObject(bucket, key string, wanted *gofakes3.ObjectRangeRequest) (*gofakes3.Object, error) {
	object, path, err := d.find(bucket, key)
	if err != nil {
		return nil, err
	}
	object.Range, err = wanted.Range(object.Size)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	object.Contents = file
	if object.Range != nil {
		object.Contents = struct {
			io.Reader
			io.Closer
		}{io.NewSectionReader(file, object.Range.Start, object.Range.Length), file}
	}
	return object, nil
}

func (d onDisk) ListBucket(
	bucket string, prefix *gofakes3.Prefix, page gofakes3.ListBucketPage,
) (*gofakes3.ObjectList, error) {
	list, err := d.Backend.ListBucket(bucket, prefix, page)
	if err != nil {
		return nil, err
	}
	for _, entry := range list.Contents {
		if object, err := d.HeadObject(bucket, entry.Key); err == nil {
			entry.Size = object.Size
		}
	}
	return list, nil
}
