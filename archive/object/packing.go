package object

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"sync"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"
)

// An object is one zstd frame with a checksum, inside an age file if it is encrypted.
const (
	windowBytes = 512 << 10
	ageHead     = "age-encryption.org/"
)

// ErrKey means that an object is encrypted, and no given key opens it.
var ErrKey = errors.New("it is encrypted, so give its secret key with --identity FILE")

// The constructors fail only for invalid options. Without concurrency they start no goroutine, and need no Close.
var (
	encoders = sync.Pool{New: func() any {
		e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(windowBytes), zstd.WithZeroFrames(true),
			zstd.WithAllLitEntropyCompression(true)) // Without it, a dump of tokens or hashes does not shrink.
		return e
	}}
	decoders = sync.Pool{New: func() any {
		d, _ := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(16*windowBytes))
		return d
	}}
)

// Packer writes the content of one object.
type Packer struct {
	encoder *zstd.Encoder
	// cipher is nil without recipients.
	cipher io.WriteCloser
}

// NewPacker begins an object in to.
func NewPacker(to io.Writer, recipients Recipients) (p *Packer, err error) {
	p = &Packer{encoder: encoders.Get().(*zstd.Encoder)}
	if len(recipients) > 0 {
		if p.cipher, err = age.Encrypt(to, recipients...); err != nil {
			return nil, err
		}
		to = p.cipher
	}
	p.encoder.Reset(to)
	return p, nil
}

func (p *Packer) Write(b []byte) (int, error) { return p.encoder.Write(b) }

// Close completes the object. An abandoned one needs no Close.
func (p *Packer) Close() error {
	err := p.encoder.Close()
	encoders.Put(p.encoder)
	p.encoder = nil
	if err == nil && p.cipher != nil {
		return p.cipher.Close()
	}
	return err
}

// Pack returns a small object.
func Pack(content []byte, recipients Recipients) (*io.SectionReader, error) {
	var packed bytes.Buffer
	p, err := NewPacker(&packed, recipients)
	if err != nil {
		return nil, err
	}
	_, err = p.Write(content)
	err = cmp.Or(err, p.Close())
	return Section(packed.Bytes()), err
}

// Section returns an object that is in memory, in the form that a place takes.
func Section(stored []byte) *io.SectionReader {
	return io.NewSectionReader(bytes.NewReader(stored), 0, int64(len(stored)))
}

// Unpack passes the content of an object to use. Only its end proves the content to be intact, so Unpack reads the
// rest, and reports damage in place of the error that it has caused in use.
func Unpack(from io.Reader, keys Identities, use func(*bufio.Reader) error) error {
	packed, err := decrypt(bufio.NewReaderSize(from, 64<<10), keys)
	if err != nil {
		return err
	}
	decoder := decoders.Get().(*zstd.Decoder)
	defer decoders.Put(decoder)
	if err := decoder.Reset(packed); err != nil {
		return err
	}
	err = use(bufio.NewReaderSize(decoder, 16<<10))
	_, damage := decoder.WriteTo(io.Discard)
	return cmp.Or(damage, err)
}

// CheckSealed checks what can be checked of an object without its key: that it has a header of age, and room for a
// content. isSealed is false, and nothing is consumed, if the object is not encrypted.
func CheckSealed(from *bufio.Reader) (isSealed bool, err error) {
	if head, _ := from.Peek(len(ageHead)); string(head) != ageHead { // An error recurs at the next read.
		return false, nil
	}
	const contentBytesMin = 32 // a nonce, and the tag of one chunk
	var seen bytes.Buffer
	header, err := age.ExtractHeader(io.TeeReader(from, &seen))
	if err != nil {
		return true, err
	}
	rest, err := io.Copy(io.Discard, from)
	if err == nil && int64(seen.Len()-len(header))+rest < contentBytesMin {
		err = errors.New("it is cut off")
	}
	return true, err
}

func decrypt(from *bufio.Reader, keys Identities) (io.Reader, error) {
	switch head, _ := from.Peek(len(ageHead)); { // An error recurs at the next read.
	case len(head) == 0:
		return nil, errors.New("it is empty")
	case string(head) != ageHead:
		return from, nil
	case len(keys) == 0:
		return nil, ErrKey
	}
	plain, err := age.Decrypt(from, keys...)
	if _, isOtherKey := errors.AsType[*age.NoIdentityMatchError](err); isOtherKey {
		return nil, fmt.Errorf("%w; the given key is the wrong one", ErrKey)
	}
	return plain, err
}
