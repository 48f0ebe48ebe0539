package command

// ChannelArgs says which arguments of a command are pub/sub channels that ACL must check.
type ChannelArgs uint8

// The ways in which a command names channels. Unsubscribing needs no permission, so it has no value here.
const (
	NoChannels        ChannelArgs = iota
	PublishesTo                   // the first argument is a channel
	SubscribesTo                  // all arguments are channels
	SubscribesPattern             // all arguments are patterns of channels
)

// A ChannelRef is a channel that a call publishes or subscribes to.
type ChannelRef struct {
	Index   int // index in argv
	Pattern bool
}

// A ChannelFinder returns the channels of a call, which has already passed the arity check.
type ChannelFinder func(argv [][]byte) []ChannelRef

// Count returns how many arguments, starting at argv[1], are channels in a call with len(argv) == n.
func (a ChannelArgs) Count(n int) int {
	switch a {
	case PublishesTo:
		return min(n-1, 1)
	case SubscribesTo, SubscribesPattern:
		return n - 1
	default:
		return 0
	}
}

// DatabaseArgs says which arguments of a command are database numbers. ACL checks such a command against those
// databases, and against the client's selected database only if the command has keys.
type DatabaseArgs struct {
	// At holds fixed indexes in argv. Unused elements are 0.
	At [2]int
	// After is a keyword, in lower case, that precedes a database number. Every occurrence from argv[From] on counts.
	After string
	From  int
}

// Any reports whether the command has database arguments.
func (a *DatabaseArgs) Any() bool { return a.At[0] > 0 || a.After != "" }

// Each yields the index in argv of each database number.
func (a *DatabaseArgs) Each(argv [][]byte, yield func(at int) bool) {
	for _, at := range a.At {
		if at > 0 && at < len(argv) && !yield(at) {
			return
		}
	}
	if a.After == "" {
		return
	}
	for i := a.From; i+1 < len(argv); i++ {
		if equalFold(argv[i], a.After) {
			i++
			if !yield(i) {
				return
			}
		}
	}
}
