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

// The log is one file of frames. A frame is what one sync made durable: all of it counts or nothing. The first frame of
// a file holds a whole state, each later one changes of it; when the file has grown well beyond that state, a new one
// takes its place. So the file stays in proportion to what it says, a start reads one file from its beginning, and a
// write that failed, whatever it left behind, is repaired by the next new file.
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

	// sector is the unit in which a disk writes or does not.
	sector = 512
	// tornZerosMin is how many zeros at the end of a damaged frame show a torn write; a whole frame may end in fewer.
	tornZerosMin = 4
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// CorruptError says that the log cannot be what was written.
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

// diskLog is a member's file. One goroutine at a time uses it.
type diskLog struct {
	fsys  vfs.FS
	dir   string
	lock  vfs.File
	file  vfs.File
	mark  mark
	state wire.State // what the file says, or will say after the next write
	next  uint64     // number of the next frame; it grows from file to file
	size  int64
	whole int64 // size of the first frame
	buf   []byte
}

// openLog reads a folder's log, makes one if there is none, and counts the start. cut is how many bytes of a torn last
// write were dropped.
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
			_ = l.close() // the first error is the one to tell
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

// readLog executes the frames of a file. next is the number of the one that would follow.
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
		if !ok && offset == 0 { // it was whole before the file got its name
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
// folder's first file, which begins with a bare Meta: read as version 1, that leaves a byte over.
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

// readFrame takes one frame of a number off the front.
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

// damaged tells a write that a crash tore, which nobody was told of, from damage. Only the last frame can be torn, as
// each is synced before the next is written; and a tear leaves the end of the file missing or zero, or zero sectors.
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

// append makes batches durable. After an error nobody knows what the file's end is: rewrite has to succeed before
// anything else.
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

// write completes the frame in the buffer and makes it durable.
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

// rewrite makes a new file of the whole state: file, sync, rename, sync of the folder, so that at any time the name
// stands for all of the old or all of the new.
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
		_ = f.Close() // the first error is the one to tell
		return err
	}
	if l.file != nil {
		_ = l.file.Close() // nobody reads it any more
	}
	l.file, l.whole = f, l.size
	l.mark.set(l.next - 1)
	return nil
}

// close lets go of the files.
func (l *diskLog) close() error {
	var err error
	for _, f := range []vfs.File{l.file, l.mark.file, l.lock} {
		if f != nil {
			err = errors.Join(err, f.Close())
		}
	}
	return err
}
