package outlook

// Illness is a fault of a living server's own machine. The values are words of the liveness protocol.
type Illness string

// The illnesses. The last two only foreshadow one, and hinder no write yet.
const (
	Well       Illness = ""
	AOFFails   Illness = "aof"
	SaveFails  Illness = "save"
	DiskHangs  Illness = "hang"
	NoMemory   Illness = "memory"
	NoCPU      Illness = "cpu"
	StreamLost Illness = "stream"
	LowDisk    Illness = "low-disk"
	LowMemory  Illness = "low-memory"
)

// Reason completes a sentence about the server, for logs and SENTINEL HISTORY. It is "" for an unknown word.
func (i Illness) Reason() string {
	switch i {
	case AOFFails:
		return "cannot write its AOF to disk"
	case SaveFails:
		return "cannot save to its disk"
	case DiskHangs:
		return "has a disk that hangs"
	case NoMemory:
		return "is refused memory by its system"
	case NoCPU:
		return "gets almost no CPU time"
	case StreamLost:
		return "cannot commit, since its stream does not reach the replicas"
	case LowDisk:
		return "has a full disk"
	case LowMemory:
		return "is near its system's memory limit"
	default:
		return ""
	}
}

// StopsWrites reports whether a primary with this illness cannot store or commit writes.
func (i Illness) StopsWrites() bool { return i != Well && i != LowDisk && i != LowMemory }

// IsDiskError reports whether a server with this illness answers MISCONF.
func (i Illness) IsDiskError() bool { return i == AOFFails || i == SaveFails }

// IsOfMemory reports whether the system refuses the server memory, or soon will.
func (i Illness) IsOfMemory() bool { return i == NoMemory || i == LowMemory }

// MayFollowRole reports whether a primary's own load can cause this illness, which no replica would then show
// beforehand.
func (i Illness) MayFollowRole() bool { return i == DiskHangs || i == NoCPU || i == StreamLost }
