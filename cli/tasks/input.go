package tasks

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/klauspost/compress/zstd"

	"valkey/store/rdb"
)

// standardStream is the file name that means standard input or output.
const standardStream = "-"

// headBytes is how many leading bytes of a file suffice to identify its format.
const headBytes = 16

// input is a verified dump that is to be restored. Its file stays open until the task ends, so that the bytes that were
// checked are the ones that are sent.
type input struct {
	*dump
	name string
	file *os.File
}

// openInput opens and verifies the dump name. A pipe or a compressed file is first copied to a scratch file in folder.
func (w *workspace) openInput(ctx context.Context, name, folder string) (in *input, err error) {
	in = &input{name: name}
	if name != standardStream {
		in.file, err = w.openPlain(ctx, name, folder)
	} else {
		in.name = "standard input"
		in.file, err = w.unpack(ctx, in.name, w.ui.In, folder)
	}
	if err != nil {
		return nil, err
	}
	return in, w.checkInput(ctx, in)
}

func (w *workspace) checkInput(ctx context.Context, in *input) (err error) {
	if commandsAt(in.file, 0) {
		return errAppendOnly(in.name)
	}
	switch in.dump, err = w.verify(ctx, in.name, in.file); {
	case err != nil:
		return err
	case !in.Loads():
		return fmt.Errorf("%s holds values that the servers cannot load: valkey-check-rdb lists them", in.name)
	case in.Commands > 0:
		return fmt.Errorf("%s: %w", in.name, rdb.ErrCommands)
	case commandsAt(in.file, in.Bytes):
		return errAppendOnly(in.name)
	}
	return nil
}

func (w *workspace) openPlain(ctx context.Context, name, folder string) (*os.File, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	w.open = append(w.open, f)
	head := make([]byte, headBytes)
	_, _ = f.ReadAt(head, 0) // For a pipe this fails, and head stays zero.
	switch info, err := f.Stat(); {
	case err != nil:
		return nil, err
	case info.IsDir():
		return nil, fmt.Errorf("%s is a folder: name one of its backups, or a folder of --cluster backup, which has "+
			"a %s; %s makes a dump of an AOF folder", name, layoutFile, dumpOfLog)
	case info.Mode().IsRegular() && !isGzip(head) && !isZstd(head):
		return f, nil
	}
	return w.unpack(ctx, name, f, folder)
}

func isGzip(head []byte) bool { return bytes.HasPrefix(head, []byte{0x1f, 0x8b}) }

func isZstd(head []byte) bool { return new(zstd.Header).Decode(head) == nil }

// unpack copies a stream to a scratch file, without its gzip or zstd compression.
func (w *workspace) unpack(ctx context.Context, name string, from io.Reader, folder string) (*os.File, error) {
	f, err := w.scratchFile(folder)
	if err != nil {
		return nil, err
	}
	switch err := copyUnpacked(f, w.ui.Meter(ctx, from, "read")); {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%s is damaged or cut off", name)
	case errors.Is(err, zstd.ErrWindowSizeExceeded), errors.Is(err, zstd.ErrDecoderSizeExceeded):
		// The decoder would allocate twice the window size at once, and running out of memory would crash the program.
		return nil, fmt.Errorf("%s is packed with a window of over 512 MiB: unpack it with zstd -dc --long=31, "+
			"into a file or a pipe to restore -", name)
	case err != nil:
		return nil, fmt.Errorf("reading %s: %w", name, err)
	}
	return f, nil
}

// copyUnpacked copies a stream, decompressing gzip or zstd. If the data is not a dump, it stops after the first bytes
// rather than fill the disk.
func copyUnpacked(to io.Writer, from io.Reader) error {
	in := bufio.NewReader(from)
	switch head, _ := in.Peek(headBytes); { // Any error recurs at the next Peek.
	case isGzip(head):
		plain, err := gzip.NewReader(in)
		if err != nil {
			return err
		}
		in = bufio.NewReader(plain)
	case isZstd(head):
		plain, err := zstd.NewReader(in, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return err
		}
		defer plain.Close()
		in = bufio.NewReader(plain)
	}
	switch head, err := in.Peek(headBytes); {
	case err != nil && !errors.Is(err, io.EOF):
		return err
	case err != nil || !rdb.IsSnapshot(head):
		_, err = to.Write(head)
		return err
	}
	_, err := io.Copy(to, in)
	return err
}

// commandsAt reports whether an AOF command or annotation begins at offset. This detects an AOF with an RDB preamble,
// which alone would lack the later writes. Other bytes after a dump are harmless, such as a transfer's EOF mark.
func commandsAt(f io.ReaderAt, offset int64) bool {
	var first [1]byte
	_, _ = f.ReadAt(first[:], offset) // At the end of the file, the byte stays 0.
	return first[0] == '*' || first[0] == '#'
}

const dumpOfLog = "valkey-check-aof --dump FILE --at now"

func errAppendOnly(name string) error {
	return fmt.Errorf("%s is an append-only file: %s makes a dump of it", name, dumpOfLog)
}
