package object

import (
	"bufio"
	"encoding/binary"
	"errors"
	"io"
	"path"
)

// A bundle is one object in place of consecutive segments of one hour. Each member is stored as the length of its
// file name, that name, the length of its object, and that object. So bundles are made without the key.

// Join returns the description of a bundle that has the segments or bundles s and next, without a Checksum. ok is false
// if a listing could not tell from it all that it tells from those two.
func (s Segment) Join(next Segment) (both Segment, ok bool) {
	both = next
	both.Start = s.Start
	both.First = s.FirstSecond()
	both.Checksum = 0
	return both, s.End == next.Start && s.Flush == 0 && s.History == next.History && Hour(s.Second) == Hour(next.Second)
}

// Covers reports whether s is a bundle that makes other needless.
func (s Segment) Covers(other Segment) bool {
	return s.IsBundle() && s.Start <= other.Start && other.End <= s.End
}

// AddMember appends the object of a segment to a bundle.
func AddMember(bundle io.Writer, s Segment, stored *io.SectionReader) error {
	file := s.file()
	head := append(binary.AppendVarint(nil, int64(len(file))), file...)
	if _, err := bundle.Write(binary.AppendVarint(head, stored.Size())); err != nil {
		return err
	}
	_, err := io.CopyN(bundle, io.NewSectionReader(stored, 0, stored.Size()), stored.Size())
	return err
}

// ErrChecksum says that an object is not as it was stored.
var ErrChecksum = errors.New("it fails its checksum")

var errMembers = errors.New("it is not a bundle")

// Members passes the segments in the object of s to use, each as it is stored. That is s itself, unless s is a bundle.
func (s Segment) Members(stored io.Reader, use func(Segment, io.Reader) error) error {
	if !s.IsBundle() {
		return use(s, stored)
	}
	sum := NewChecksum()
	in := bufio.NewReader(io.TeeReader(stored, sum))
	for end := s.Start; end < s.End; {
		member, size, ok := readMemberHead(in)
		if !ok || member.Start != end || member.IsBundle() {
			return errMembers
		}
		content := io.LimitReader(in, size)
		if err := use(member, content); err != nil {
			return err
		}
		_, _ = io.Copy(io.Discard, content) // The next read fails if this does.
		end = member.End
	}
	if _, err := io.Copy(io.Discard, in); err != nil || sum.Sum32() != s.Checksum {
		return ErrChecksum
	}
	return nil
}

func readMemberHead(in *bufio.Reader) (member Segment, size int64, ok bool) {
	const nameBytesMax = 255
	length, err := binary.ReadVarint(in)
	if err != nil || length < 0 || length > nameBytesMax {
		return member, 0, false
	}
	file := make([]byte, length)
	_, _ = io.ReadFull(in, file) // The next read fails if this does.
	size, err = binary.ReadVarint(in)
	member, ok = ParseSegment(path.Base(string(file)))
	return member, size, ok && err == nil
}
