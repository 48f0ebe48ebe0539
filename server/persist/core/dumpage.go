package core

import "time"

// FileAge dates a snapshot file.
type FileAge struct {
	// Made is when the snapshot began, in whole seconds. Unlike Modified, it survives a copy of the file.
	Made, Modified time.Time
	Bytes          int64
}

// copied reports whether the file was modified too long after its snapshot for that to be the end of the save. Its time
// of modification then says nothing about its data.
func (s FileAge) copied() bool {
	const slackSeconds, slowestBytesPerSecond = 2, 1 << 20
	return int64(s.Modified.Sub(s.Made)/time.Second) > slackSeconds+s.Bytes/slowestBytesPerSecond
}

// Logged is what an RDB file says about its server's AOF at the time of the save.
type Logged int

// The values of Logged.
const (
	LogUnknown Logged = iota // Valkey's files say nothing.
	LogWasOff
	LogHadOtherBase
	LogWasPrefix // The AOF had its present base, and at most its present size.
	LogWasLonger // The AOF had its present base, and has lost its end since.
)

// DumpFacts describe an RDB file that a start has passed over, and the AOF that it has loaded instead.
type DumpFacts struct {
	Dump, Base FileAge
	// LogModified is when any part of the AOF was last written.
	LogModified time.Time
	Logged      Logged
	// Included is true if the RDB file equals the base, or the AOF's replication history has its last write.
	Included bool
	// Ahead is true if the RDB file's replication history goes on from the AOF's last position.
	Ahead bool
}

// DumpAge is how an RDB file relates to the AOF beside it.
type DumpAge int

// The values of DumpAge.
const (
	Continued  DumpAge = iota // The AOF has every write of the RDB file.
	Placed                    // The RDB file has older data, but has come into the folder later.
	MaybeNewer                // Only the content can tell.
)

// Age relates the RDB file to the AOF. Positions count before times.
func (f DumpFacts) Age() DumpAge {
	switch {
	case f.Included:
		return Continued
	case f.Ahead, f.Logged == LogWasLonger:
		return MaybeNewer
	case f.Logged == LogWasPrefix, f.predatesLog():
		return Continued
	case !f.Dump.Made.Before(f.Base.Made):
		return MaybeNewer
	case f.Dump.Modified.After(f.Base.Modified) && !f.Base.copied():
		return Placed
	}
	return Continued
}

func (f DumpFacts) predatesLog() bool {
	later := f.LogModified
	if f.Logged == LogWasOff { // Only a later base can continue such a file.
		later = f.Base.Modified
	}
	// The times of files are coarse. A tie is safe only if the AOF was on during the save.
	earlier := f.Dump.Modified.Before(later) || f.Logged == LogHadOtherBase && f.Dump.Modified.Equal(later)
	return earlier && !f.Dump.copied() && !f.Base.copied()
}
