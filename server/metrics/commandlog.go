package metrics

// CommandLog is a bounded list of noteworthy commands, newest first: SLOWLOG and each type of COMMANDLOG.
type CommandLog struct {
	entries []LogEntry // oldest first
	nextID  int64
}

// LogEntry is one logged command.
type LogEntry struct {
	ID int64
	// UnixTime is when the command was logged, in seconds.
	UnixTime int64
	// Value is the duration in microseconds, or the size of the request or reply in bytes, depending on the log.
	Value int64
	Argv  []string
	Peer  string
	// Origin is the client's real address if it came through a front port, and otherwise "".
	Origin string
	// Name is the client's name.
	Name string
}

// Limits on the arguments that an entry keeps, the same as Valkey's. A note replaces whatever exceeds them.
const (
	LogArgsMax  = 32
	LogBytesMax = 128
)

// Add appends an entry, and drops the oldest entries beyond capacity, the configured length.
func (l *CommandLog) Add(e LogEntry, capacity int) {
	e.ID = l.nextID
	l.nextID++
	l.entries = append(l.entries, e)
	l.Trim(capacity)
}

// Trim drops the oldest entries beyond capacity.
func (l *CommandLog) Trim(capacity int) {
	if over := len(l.entries) - max(capacity, 0); over > 0 {
		clear(l.entries[:over])
		l.entries = l.entries[over:]
	}
}

// Len is the number of entries.
func (l *CommandLog) Len() int { return len(l.entries) }

// Reset drops all entries. Later IDs continue from the last one.
func (l *CommandLog) Reset() { l.entries = nil }

// Newest yields up to n entries, newest first; n < 0 means all.
func (l *CommandLog) Newest(n int) func(yield func(*LogEntry) bool) {
	return func(yield func(*LogEntry) bool) {
		for i := len(l.entries) - 1; i >= 0 && n != 0; i, n = i-1, n-1 {
			if !yield(&l.entries[i]) {
				return
			}
		}
	}
}
