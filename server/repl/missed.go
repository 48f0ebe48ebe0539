package repl

// Missed counts the commands of a primary's stream that failed on this server since its last full copy. The data of a
// server that has missed one is not that of the history, whatever the offset says.
type Missed struct {
	Commands int64
	First    string // the name of the first
	dataID   string
}

// Missed returns them.
func (h *History) Missed() Missed { return h.missed }

// Miss notes a command of the primary's stream that failed.
func (h *History) Miss(command string) {
	h.Void()
	h.missed.Commands++
	if h.missed.Commands == 1 {
		h.missed.First, h.missed.dataID = command, NewID()
	}
}

// DataID is the id that files record beside the data. After a Miss it is one that no primary knows, so that a restart
// is followed by a full copy.
func (h *History) DataID() string {
	if h.missed.Commands > 0 {
		return h.missed.dataID
	}
	return h.id
}
