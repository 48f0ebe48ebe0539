package place

import (
	"context"
	"crypto/md5"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"io"

	"github.com/minio/minio-go/v7"
)

func (b *bucket) Put(ctx context.Context, name string, content *io.SectionReader) error {
	if err := checkNames(name); err != nil {
		return err
	}
	key := b.prefix + name
	err := b.retry(ctx, func() error {
		if _, isRepeated := b.doubtful.LoadOrStore(key, true); isRepeated {
			if exists, err := b.has(ctx, key, content.Size()); exists || err != nil {
				return err
			}
		}
		if content.Size() > partBytesMin {
			return b.putInParts(ctx, key, content)
		}
		return b.putWhole(ctx, key, content)
	})
	if err == nil {
		b.doubtful.Delete(key)
	}
	return b.explain("store", name, err)
}

// has asks by a listing. A HEAD would need the right to read, and its refusals do not say why.
func (b *bucket) has(ctx context.Context, key string, bytes int64) (bool, error) {
	options := minio.ListObjectsOptions{Prefix: key, Recursive: true, FetchOwner: new(false)}
	for object := range b.core().ListObjectsIter(ctx, b.name, options) {
		switch {
		case object.Err != nil:
			return false, object.Err
		case object.Key == key && object.Size != bytes:
			return false, errOtherContent
		case object.Key == key:
			return true, nil
		}
	}
	return false, ctx.Err()
}

func (b *bucket) putWhole(ctx context.Context, key string, content *io.SectionReader) error {
	md5Sum, shaSum, err := checksums(content)
	if err != nil {
		return err
	}
	// The option turns off the signing of chunks, which not all services know. The signature covers shaSum.
	options := minio.PutObjectOptions{DisableContentSha256: true}
	_, err = b.core().PutObject(ctx, b.name, key, fromStart(content), content.Size(), md5Sum, shaSum, options)
	return err
}

func (b *bucket) putInParts(ctx context.Context, key string, content *io.SectionReader) (err error) {
	upload, err := b.core().NewMultipartUpload(ctx, b.name, key, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			b.abort(ctx, key, upload)
		}
	}()
	var stored []minio.CompletePart
	for i, part := range split(content, max(partBytesMin, content.Size()/partsMax+1)) {
		tag, err := b.putPart(ctx, key, upload, i+1, part)
		if err != nil {
			return err
		}
		stored = append(stored, minio.CompletePart{PartNumber: i + 1, ETag: tag})
	}
	// The service may only now have joined the parts of an earlier attempt.
	if exists, _ := b.has(ctx, key, content.Size()); exists {
		b.abort(ctx, key, upload)
		return nil
	}
	_, err = b.core().CompleteMultipartUpload(ctx, b.name, key, upload, stored, minio.PutObjectOptions{})
	return err
}

// putPart returns the part's ETag.
func (b *bucket) putPart(ctx context.Context, key, upload string, number int, part *io.SectionReader) (string, error) {
	md5Sum, shaSum, err := checksums(part)
	if err != nil {
		return "", err
	}
	options := minio.PutObjectPartOptions{Md5Base64: md5Sum, Sha256Hex: shaSum, DisableContentSha256: true}
	var stored minio.ObjectPart
	err = b.retry(ctx, func() (err error) {
		stored, err = b.core().PutObjectPart(ctx, b.name, key, upload, number, fromStart(part), part.Size(), options)
		return err
	})
	return stored.ETag, err
}

// abort removes the parts of an upload. If that fails too, they are left to the bucket's lifecycle rules.
func (b *bucket) abort(ctx context.Context, key, upload string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeMax)
	defer cancel()
	_ = b.core().AbortMultipartUpload(ctx, b.name, key, upload)
}

// checksums returns the values for Content-MD5, which locked buckets require, and for the signature.
func checksums(content *io.SectionReader) (md5Base64, sha256Hex string, err error) {
	weak, strong := md5.New(), sha256.New()
	if _, err := io.CopyN(io.MultiWriter(weak, strong), fromStart(content), content.Size()); err != nil {
		return "", "", err
	}
	return base64.StdEncoding.EncodeToString(weak.Sum(nil)), hex.EncodeToString(strong.Sum(nil)), nil
}

func fromStart(content *io.SectionReader) *io.SectionReader {
	return io.NewSectionReader(content, 0, content.Size())
}

func split(content *io.SectionReader, partBytes int64) (parts []*io.SectionReader) {
	for start := int64(0); start < content.Size(); start += partBytes {
		parts = append(parts, io.NewSectionReader(content, start, min(partBytes, content.Size()-start)))
	}
	return parts
}
