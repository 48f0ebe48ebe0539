package command

// A Spec declares one command or subcommand. It omits whatever can be derived from its fields; see Decl.
type Spec struct {
	// Name is in lower case; for a subcommand, without its container's.
	Name string
	// Arity counts the words of a call, the command's name (and the subcommand's) included;
	// negative means that many or more.
	Arity int
	// LastWord, if not empty, is the only argument that may follow the minimum number that a negative Arity requires. The
	// command had a fixed arity before it gained that option, so any other extra argument is still an arity error, and
	// aborts a transaction.
	LastWord string
	Flags    Flag
	// Categories lists only the categories that neither Group nor Flags imply. A category of the kind that groups imply
	// (CategoryList, say) replaces the one that Group would have implied.
	Categories Category
	// Withheld removes categories that Flags imply. For such a category, +@category does not allow the command, but
	// -@category still forbids it.
	Withheld Category
	Group    Group
	// Module is the name of the module that declares the command; it is empty for the core.
	Module string

	Keys []KeySpec
	// FindKeys extracts the keys in place of Keys, if the key specs cannot determine the keys or their flags
	// (VariableFlags, Incomplete, KeyUnknown), or would mistake other arguments for keys.
	FindKeys KeyFinder
	// Channels says which arguments are pub/sub channels, and Databases which are database numbers. ACL checks both.
	Channels  ChannelArgs
	Databases DatabaseArgs
	Args      []Arg

	// Summary describes the command in one sentence, which is not copied from Valkey's documentation.
	Summary    string
	Complexity string
	Since      string
	Tips       []string
	History    []Change

	DocFlags        DocFlag
	DeprecatedSince string
	ReplacedBy      string

	// Library marks a command that a loaded module has declared. Its name keeps its case, no ACL category is derived from
	// its flags, and key positions past the last argument are skipped without an error.
	Library bool
	// FindChannels replaces Channels for a library's command.
	FindChannels ChannelFinder
}

// A Change is one entry of a command's history: a version, and what changed in it.
type Change struct {
	Version string
	Text    string
}

// A Command is a declaration with its handler. A container (CONFIG, CLIENT…) has subcommands in Sub. Its Run handles a
// call without a subcommand, and is nil if such a call is an arity error.
type Command[H any] struct {
	Spec
	Run H
	Sub []Command[H]
}

// A DocFlag is a remark about a command in COMMAND DOCS.
type DocFlag uint8

// The documentation flags that COMMAND DOCS can show.
const (
	DocDeprecated DocFlag = 1 << iota // superseded, kept for old clients
	DocSyscmd                         // internal: not for users
)

var docFlagNames = []string{"deprecated", "syscmd"}

// A Group is the chapter of the documentation that a command belongs to.
type Group uint8

// The groups. The zero Group is invalid, and NewTable rejects it.
const (
	_ Group = iota
	GroupGeneric
	GroupString
	GroupList
	GroupSet
	GroupSortedSet
	GroupHash
	GroupPubsub
	GroupTransactions
	GroupConnection
	GroupServer
	GroupScripting
	GroupHyperloglog
	GroupCluster
	GroupSentinel
	GroupGeo
	GroupStream
	GroupBitmap
	GroupModule
	groupCount
)

var groups = [groupCount]struct {
	name  string
	topic Category
}{
	GroupGeneric:      {"generic", CategoryKeyspace},
	GroupString:       {"string", CategoryString},
	GroupList:         {"list", CategoryList},
	GroupSet:          {"set", CategorySet},
	GroupSortedSet:    {"sorted-set", CategorySortedSet},
	GroupHash:         {"hash", CategoryHash},
	GroupPubsub:       {"pubsub", 0},
	GroupTransactions: {"transactions", CategoryTransaction},
	GroupConnection:   {"connection", CategoryConnection},
	GroupServer:       {"server", 0},
	GroupScripting:    {"scripting", CategoryScripting},
	GroupHyperloglog:  {"hyperloglog", CategoryHyperloglog},
	GroupCluster:      {"cluster", 0},
	GroupSentinel:     {"sentinel", 0},
	GroupGeo:          {"geo", CategoryGeo},
	GroupStream:       {"stream", CategoryStream},
	GroupBitmap:       {"bitmap", CategoryBitmap},
	GroupModule:       {"module", 0},
}

// String is the group's name on the wire.
func (g Group) String() string {
	if g >= groupCount {
		return ""
	}
	return groups[g].name
}
