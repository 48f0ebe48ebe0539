package quorum

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path"

	"valkey/internal/vfs"
	"valkey/quorum/core/wire"
)

// The log is one file of frames. A frame is what one fsync made durable, and counts entirely or not at all. The first
// frame of a file holds a whole state, and each later one holds changes to it. When the file has grown well beyond that
// state, a new file replaces it. So the file stays in proportion to the state, startup reads a single file, and
// whatever a failed write left behind is repaired by the next new file. The frame's fields, with sizes in bytes:
//
//	magic 4 | number 8 | length 4 | CRC-32C of number, length and payload 4 | payload: batches of quorum/core
//
// The magic's last byte is the version of the file. Batches of versions 1 and 2 share the digit 1 (see batchVersion);
// every later version has its own digit.
const (
	frameHeader = 20
	frameFamily = "\xf1QL"
	frameMagic  = frameFamily + "1"

	logName  = "log"
	tempName = "log.new"
	lockName = "lock"
	markName = "mark"

	// sector is the unit that a disk writes atomically.
	sector = 512
	// tornZerosMin is how many trailing zero bytes mark a damaged frame as a torn write. An intact frame may end in fewer.
	tornZerosMin = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// CorruptError says that the log file is damaged, in a way that a crash cannot explain.
type CorruptError struct {
	File   string
	Offset int64
	Reason string
}

// Error says where, why, and what an operator can do.
func (e *CorruptError) Error() string {
	return fmt.Sprintf("%s is damaged at offset %d: %s; to continue without it, move its folder away and start: "+
		"this sentinel then joins its group as a new member", e.File, e.Offset, e.Reason)
}

// NewerError says that a newer release wrote the log.
type NewerError struct {
	File    string
	Version int
}

// Error says what an operator can do.
func (e *NewerError) Error() string {
	return fmt.Sprintf("%s has version %d, and this release reads up to version %d; start the newer release, or "+
		"move its folder away: this sentinel then joins its group as a new member", e.File, e.Version, wire.BatchVersion)
}

// diskLog is a member's log file. One goroutine at a time uses it.
type diskLog struct {
	fsys vfs.FS
	dir  string
	lock vfs.File
	file vfs.File
	mark mark
	// state is the state that the file holds, or will hold after the write in progress.
	state wire.State
	// next is the number of the next frame. Numbering continues across rewrites.
	next uint64
	size int64
	// whole is the size of the file's first frame, which holds the whole state.
	whole int64
	buf   []byte
}

// openLog reads the log in dir, or creates one, and increments Meta.Boot. cut is how many bytes of a torn last write
// were dropped.
func openLog(fsys vfs.FS, dir, myid string) (_ *diskLog, cut int64, err error) {
	if err := fsys.MkdirAll(dir, 0o700); err != nil {
		return nil, 0, fmt.Errorf("make the folder: %w", err)
	}
	if err := fsys.SyncDir(path.Dir(dir)); err != nil {
		return nil, 0, fmt.Errorf("make the folder: %w", err)
	}
	l := &diskLog{fsys: fsys, dir: dir, next: 1}
	if l.lock, err = fsys.OpenAppend(path.Join(dir, lockName), 0o600); err != nil {
		return nil, 0, err
	}
	defer func() {
		if err != nil {
			_ = l.close() // The earlier error is the one to report.
		}
	}()
	if err := vfs.Lock(l.lock); err != nil {
		return nil, 0, fmt.Errorf("the log is in use by another process: %w", err)
	}
	durable, err := l.mark.open(fsys, path.Join(dir, markName))
	if err != nil {
		return nil, 0, fmt.Errorf("read the log's mark: %w", err)
	}
	name := path.Join(dir, logName)
	data, err := vfs.ReadFile(fsys, name, logMax)
	switch {
	case errors.Is(err, fs.ErrNotExist) && durable > 0:
		return nil, 0, &CorruptError{name, 0, fmt.Sprintf("it is missing, and write %d was durable", durable)}
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		return nil, 0, fmt.Errorf("read the log: %w", err)
	default:
		if l.state, l.next, cut, err = readLog(name, data); err == nil {
			if why := l.state.Check(); why != nil {
				err = &CorruptError{name, int64(len(data)) - cut, why.Error()}
			} else if l.next <= durable {
				err = &CorruptError{name, int64(len(data)) - cut,
					fmt.Sprintf("it ends with write %d, and write %d was durable: its end is lost", l.next-1, durable)}
			}
		}
		if err != nil {
			return nil, 0, err
		}
	}
	if l.state.Meta.MyID != myid {
		l.state = wire.State{Meta: wire.Meta{MyID: myid}}
	}
	l.state.Meta.Boot++
	if err := l.rewrite(); err != nil {
		return nil, 0, err
	}
	return l, cut, nil
}

// readLog replays the frames in data. next is the number for the following frame, and cut the size of a torn last one.
func readLog(name string, data []byte) (s wire.State, next uint64, cut int64, err error) {
	rest := data
	if len(data) >= frameHeader {
		next = binary.LittleEndian.Uint64(data[4:])
	}
	version := batchVersion(data)
	if version > wire.BatchVersion {
		return s, 0, 0, &NewerError{name, version}
	}
	for len(rest) > 0 || len(data) == 0 {
		offset := int64(len(data) - len(rest))
		payload, after, ok := readFrame(rest, next)
		if !ok && offset == 0 { // The first frame cannot be torn: it was synced before the file was renamed into place.
			return s, 0, 0, &CorruptError{name, offset, "it does not begin with a state"}
		}
		if !ok {
			if why := damaged(rest, offset, next); why != "" {
				return s, 0, 0, &CorruptError{name, offset, why}
			}
			return s, next, int64(len(rest)), nil
		}
		for len(payload) > 0 {
			var b wire.Batch
			if b, payload, err = wire.DecodeBatch(payload, version); err == nil {
				err = s.Apply(b)
			}
			if err != nil {
				return s, 0, 0, &CorruptError{name, offset, err.Error()}
			}
		}
		rest, next = after, next+1
	}
	return s, next, 0, nil
}

// batchVersion returns the version of the batches in a file.
//
// Versions 1 and 2 have the same magic. Version 1 numbers the frames of every file from 1. Version 2 does so only in a
// folder's first file, which begins with a bare Meta. Decoding that as version 1 leaves one byte over, which tells the
// two apart.
func batchVersion(file []byte) int {
	if rest, ok := bytes.CutPrefix(file, []byte(frameFamily)); ok && len(rest) > 0 && '2' < rest[0] && rest[0] <= '9' {
		return int(rest[0] - '0')
	}
	if payload, _, ok := readFrame(file, 1); ok {
		if _, rest, err := wire.DecodeBatch(payload, 1); err == nil && len(rest) == 0 {
			return 1
		}
	}
	return 2
}

// readFrame removes one frame from the front of b. ok is false unless the frame is intact and has the given number.
func readFrame(b []byte, number uint64) (payload, rest []byte, ok bool) {
	if len(b) < frameHeader || string(b[:4]) != frameMagic {
		return nil, nil, false
	}
	n := uint64(binary.LittleEndian.Uint32(b[12:]))
	if binary.LittleEndian.Uint64(b[4:]) != number || n > uint64(len(b)-frameHeader) {
		return nil, nil, false
	}
	payload = b[frameHeader : frameHeader+n]
	if binary.LittleEndian.Uint32(b[16:]) != frameSum(b[4:16], payload) {
		return nil, nil, false
	}
	return payload, b[frameHeader+n:], true
}

func frameSum(head, payload []byte) uint32 {
	return crc32.Update(crc32.Checksum(head, castagnoli), castagnoli, payload)
}

// damaged returns why the invalid frame at the start of tail is corruption, or "" if it can be a write torn by a crash.
// A torn write was never acknowledged, so it is safe to drop. Only the last frame can be torn, as each is synced before
// the next is written. A tear leaves the end of the file missing or zeroed, or leaves zeroed sectors.
func damaged(tail []byte, offset int64, number uint64) string {
	for i := 1; ; i++ {
		k := bytes.Index(tail[i:], []byte(frameMagic))
		if k < 0 {
			break
		}
		i += k
		if len(tail)-i < frameHeader {
			break
		}
		if n := binary.LittleEndian.Uint64(tail[i+4:]); n > number {
			if _, _, ok := readFrame(tail[i:], n); ok {
				return "a later write is whole"
			}
		}
	}
	if bytes.HasSuffix(tail, make([]byte, tornZerosMin)) {
		return ""
	}
	if len(tail) < frameHeader || uint64(binary.LittleEndian.Uint32(tail[12:])) > uint64(len(tail)-frameHeader) {
		return ""
	}
	for at := 0; at < len(tail); {
		end := min(len(tail), at+sector-int(offset+int64(at))%sector)
		if len(bytes.TrimLeft(tail[at:end], "\x00")) == 0 {
			return ""
		}
		at = end
	}
	return "its checksum is wrong, and no crash tears a write like this"
}

// append makes batches durable. After an error the end of the file is unknown, so rewrite must succeed before any
// further append.
func (l *diskLog) append(batches []wire.Batch) error {
	l.buf = append(l.buf[:0], make([]byte, frameHeader)...)
	var err error
	for _, b := range batches {
		if err := l.state.Apply(b); err != nil {
			panic("BUG: " + err.Error())
		}
		if l.buf, err = wire.AppendBatch(l.buf, b); err != nil {
			panic("BUG: " + err.Error())
		}
	}
	if l.size+int64(len(l.buf)) > 2*l.whole+logSlack {
		return l.rewrite()
	}
	if err := l.write(l.file); err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	l.mark.set(l.next - 1)
	return nil
}

// write fills in the header of the frame in l.buf, writes the frame to f and syncs it.
func (l *diskLog) write(f vfs.File) error {
	b := l.buf
	copy(b, frameMagic)
	binary.LittleEndian.PutUint64(b[4:], l.next)
	binary.LittleEndian.PutUint32(b[12:], uint32(len(b)-frameHeader))
	binary.LittleEndian.PutUint32(b[16:], frameSum(b[4:16], b[frameHeader:]))
	if _, err := f.Write(b); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	l.next++
	if end := l.size + int64(len(b)); l.size == 0 || end/logReserve != l.size/logReserve {
		vfs.Reserve(f, end, 2*logReserve)
	}
	l.size += int64(len(b))
	if cap(l.buf) > logSlack {
		l.buf = nil
	}
	return nil
}

// rewrite replaces the file with a new one that holds the whole state. It writes a temporary file, syncs it, renames it
// and syncs the folder, so that a crash leaves either the old file or the new one.
func (l *diskLog) rewrite() (err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("rewrite the log: %w", err)
		}
	}()
	temp, name := path.Join(l.dir, tempName), path.Join(l.dir, logName)
	if l.buf, err = wire.AppendBatch(append(l.buf[:0], make([]byte, frameHeader)...), l.state.Whole()); err != nil {
		return err
	}
	f, err := l.fsys.Create(temp, 0o600)
	if err != nil {
		return err
	}
	l.size = 0
	if err = l.write(f); err == nil {
		if err = l.fsys.Rename(temp, name); err == nil {
			err = l.fsys.SyncDir(l.dir)
		}
	}
	if err != nil {
		_ = f.Close() // The earlier error is the one to report.
		return err
	}
	if l.file != nil {
		_ = l.file.Close() // The old file has been replaced, so an error does not matter.
	}
	l.file, l.whole = f, l.size
	l.mark.set(l.next - 1)
	return nil
}

// close closes the log file, the [mark] file beside it and the lock file.
func (l *diskLog) close() error {
	var err error
	_ = vfs.Unlock(l.lock) // If that fails, closing the file still ends the lock.
	for _, f := range []vfs.File{l.file, l.mark.file, l.lock} {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	return err
}
