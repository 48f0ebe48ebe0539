// Package object is the stored form of an archive: the names of its objects, and their content. archive/DESIGN.md
// describes both.
package object

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// The folders of a chain.
const (
	BasesFolder = "bases"
	LogFolder   = "log"
	UsersFolder = "users"
)

// IdleSeconds is how long a segment without writes lasts.
const IdleSeconds = 10

// JumpSeconds is how far two stamps of a chain may be apart. After a smaller step back, the date stands still.
const JumpSeconds = 300

var (
	chainPattern = regexp.MustCompile(`^([\w-]+)-\d{8}T\d{6}Z-[0-9a-f]{8}$`)
	unsafeLetter = regexp.MustCompile(`[^\w-]`)
)

// Label returns the form in which a primary's name begins the names of its chains.
func Label(primary string) string {
	const bytesMax = 128
	label := unsafeLetter.ReplaceAllString(primary, "_")
	return label[:min(len(label), bytesMax)]
}

// ChainName returns the folder for a new chain. The time is only for people.
func ChainName(primary string, now time.Time, random uint32) string {
	return fmt.Sprintf("%s-%s-%08x", Label(primary), now.UTC().Format("20060102T150405Z"), random)
}

// ParseChain returns the label in a chain's name.
func ParseChain(name string) (label string, ok bool) {
	if m := chainPattern.FindStringSubmatch(name); m != nil {
		return m[1], true
	}
	return "", false
}

// Segment describes a piece of the replication stream. All of it is in the object's name, so that an archiver resumes
// without the key, and a listing shows every hole.
type Segment struct {
	// Start and End are offsets between two transactions.
	Start, End int64
	// Written is where the chain's last write ends, in this segment or an earlier one.
	Written int64
	// Flush is where the transaction with the segment's first FLUSHALL or FLUSHDB begins, or 0.
	Flush int64
	// Second is the Unix time of all its writes, and Next that of the stream at End. So the data at End is the state at
	// the end of each second from Second to Next-1.
	Second, Next int64
	// Writer is the archiver's id, which keeps two of them from using one name.
	Writer uint64
	// History is the replication id under which End is valid.
	History string

	// First is 0, unless the object is a bundle of segments. It is then the Second of the first of them. Start is the
	// first's too, and all other fields are the last's.
	First int64
	// Checksum is that of a bundle's object.
	Checksum uint32
}

// IsBundle reports whether the object has several segments.
func (s Segment) IsBundle() bool { return s.First != 0 }

// FirstSecond returns the Unix time of the object's first writes.
func (s Segment) FirstSecond() int64 { return cmp.Or(s.First, s.Second) }

// segmentFormat sorts names by End.
const segmentFormat = "%019d-%d-%d-%d-%d-%d-%016x-%40s"

// Hour returns the folder, within LogFolder, of the segments of a second.
func Hour(second int64) string { return time.Unix(second, 0).UTC().Format("20060102T15") }

func (s Segment) file() string {
	stem := fmt.Sprintf(segmentFormat, s.End, s.Start, s.Written, s.Flush, s.Second, s.Next, s.Writer, s.History)
	if s.IsBundle() {
		return fmt.Sprintf("%s-%d-%08x.bundle", stem, s.First, s.Checksum)
	}
	return stem + ".zst"
}

// Name returns the name of the segment's object.
func (s Segment) Name(chain string) string {
	return path.Join(chain, LogFolder, Hour(s.Second), s.file())
}

// ParseSegment reads the last part of a segment's name.
func ParseSegment(file string) (s Segment, ok bool) {
	rest, _, _ := strings.Cut(file, ".")
	word := func() (w string) {
		w, rest, _ = strings.Cut(rest, "-")
		return w
	}
	// Sscanf would take seconds for the names of a week. The comparison at the end catches every error.
	for _, field := range [...]*int64{&s.End, &s.Start, &s.Written, &s.Flush, &s.Second, &s.Next} {
		*field, _ = strconv.ParseInt(word(), 10, 64)
	}
	s.Writer, _ = strconv.ParseUint(word(), 16, 64)
	s.History = word()
	if rest != "" {
		s.First, _ = strconv.ParseInt(word(), 10, 64)
		sum, _ := strconv.ParseUint(word(), 16, 32)
		s.Checksum = uint32(sum)
	}
	return s, s.file() == file && s.Start < s.End
}

// Base names a snapshot. It has two objects: the dump and, written after it, a Description.
type Base struct {
	Offset int64
	// Second is that of the segment which has Offset.
	Second int64
	Writer uint64
}

const baseFormat = "%019d-%d-%016x"

func (b Base) stem(chain string) string {
	return path.Join(chain, BasesFolder, fmt.Sprintf(baseFormat, b.Offset, b.Second, b.Writer))
}

// DumpName returns the name of the base's dump.
func (b Base) DumpName(chain string) string { return b.stem(chain) + ".rdb.zst" }

// DescriptionName returns the name of the base's description.
func (b Base) DescriptionName(chain string) string { return b.stem(chain) + ".json.zst" }

// ParseBase reads the last part of either name of a base.
func ParseBase(file string) (b Base, isDescription, ok bool) {
	_, _ = fmt.Sscanf(file, baseFormat, &b.Offset, &b.Second, &b.Writer) // The comparisons catch every error.
	isDescription = file == path.Base(b.DescriptionName(""))
	return b, isDescription, isDescription || file == path.Base(b.DumpName(""))
}

// Users names the text of an ACL file.
type Users struct {
	// Micros is the primary's Unix time in microseconds at which they were read.
	Micros int64
	Writer uint64
}

const usersFormat = "%019d-%016x.acl.zst"

// Name returns the name of the object.
func (u Users) Name(chain string) string {
	return path.Join(chain, UsersFolder, fmt.Sprintf(usersFormat, u.Micros, u.Writer))
}

// ParseUsers reads the last part of such a name.
func ParseUsers(file string) (u Users, ok bool) {
	_, _ = fmt.Sscanf(file, usersFormat, &u.Micros, &u.Writer) // The comparison catches every error.
	return u, file == path.Base(u.Name(""))
}
