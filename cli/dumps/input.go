package dumps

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

// StandardStream is the file name that means standard input or output.
const StandardStream = "-"

// headBytes is how many leading bytes of a file suffice to identify its format.
const headBytes = 16

// Input is a verified dump that is to be restored. Its file stays open until the task ends, so that the bytes that were
// checked are the ones that are sent.
type Input struct {
	*Dump
	Name string
	File *os.File
}

// OpenInput opens and verifies the dump name. A pipe or a compressed file is first copied to a scratch file in folder.
func (w *Workspace) OpenInput(ctx context.Context, name, folder string) (in *Input, err error) {
	in = &Input{Name: name}
	if name != StandardStream {
		in.File, err = w.openPlain(ctx, name, folder)
	} else {
		in.Name = "standard input"
		in.File, err = w.unpack(ctx, in.Name, w.ui.In, folder)
	}
	if err != nil {
		return nil, err
	}
	return in, w.CheckInput(ctx, in)
}

// CheckInput verifies in.File, and sets in.Dump. It fails unless the servers could load the file.
func (w *Workspace) CheckInput(ctx context.Context, in *Input) (err error) {
	if commandsAt(in.File, 0) {
		return errAppendOnly(in.Name)
	}
	switch in.Dump, err = w.Verify(ctx, in.Name, in.File); {
	case err != nil:
		return err
	case !in.Loads():
		return fmt.Errorf("%s holds values that the servers cannot load: valkey-check-rdb lists them", in.Name)
	case in.Commands > 0:
		return fmt.Errorf("%s: %w", in.Name, rdb.ErrCommands)
	case commandsAt(in.File, in.Bytes):
		return errAppendOnly(in.Name)
	}
	return nil
}

func (w *Workspace) openPlain(ctx context.Context, name, folder string) (*os.File, error) {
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
			"a %s; %s makes a dump of an AOF folder", name, LayoutFile, dumpOfLog)
	case info.Mode().IsRegular() && !isGzip(head) && !isZstd(head):
		return f, nil
	}
	return w.unpack(ctx, name, f, folder)
}

func isGzip(head []byte) bool { return bytes.HasPrefix(head, []byte{0x1f, 0x8b}) }

func isZstd(head []byte) bool { return new(zstd.Header).Decode(head) == nil }

// unpack copies a stream to a scratch file, without its gzip or zstd compression.
func (w *Workspace) unpack(ctx context.Context, name string, from io.Reader, folder string) (*os.File, error) {
	f, err := w.ScratchFile(folder)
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
