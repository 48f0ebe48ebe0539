package command

// A Flag is a property of a command that dispatch, clients and proxies act on. The bits are in the order in which
// COMMAND INFO lists them.
type Flag uint32

// The flags of a command. NewTable sets those marked "derived"; COMMAND INFO omits those marked "hidden".
const (
	Write                Flag = 1 << iota // may change the data
	Readonly                              // reads keys and changes nothing
	DenyOOM                               // may grow memory: refused when over maxmemory
	OfModule                              // derived: a module declares it
	Admin                                 // for operators: implies the categories admin and dangerous
	Pubsub                                // belongs to pub/sub
	NoScript                              // not allowed in scripts
	Blocking                              // may block the client
	Loading                               // permitted while the data set loads
	Stale                                 // permitted on a replica with stale data
	SkipMonitor                           // not shown to MONITOR
	SkipCommandlog                        // not recorded in the command log
	Asking                                // implies ASKING in a cluster
	Fast                                  // O(1) or O(log N), never delays others
	NoAuth                                // permitted before authentication
	NoMandatoryKeys                       // its keys are optional
	NoAsyncLoading                        // refused while a replica loads a full sync beside its old data
	NoMulti                               // not inside MULTI
	MovableKeys                           // derived: the legacy key range does not cover all keys
	AllowBusy                             // permitted while a script is running too long
	MayReplicate                          // hidden: not a write, yet may produce effects
	SentinelToo                           // hidden: exists in Sentinel as well as in the data server
	SentinelOnly                          // hidden: exists only in Sentinel
	Protected                             // hidden: needs enable-debug-command or a similar directive
	TouchesArbitraryKeys                  // hidden: may touch, and so expire, keys that it does not name
	AllDBs                                // hidden: works on every database
	DynamicKeys                           // hidden: reaches keys whose names are not in its arguments but in data
	NoMandatoryReply                      // hidden: may send no reply, like some server-to-server commands
	NotesReaders                          // hidden: records its reader in the keys that it reads, as XREADGROUP does
	Yields                                // hidden: may let other clients be served while it runs
	Parallel                              // hidden: a read that may run concurrently with others, under the shared lock
	flagEnd
)

// flagNames holds the wire names of the flags that COMMAND INFO shows, by bit.
var flagNames = []string{
	"write", "readonly", "denyoom", "module", "admin", "pubsub", "noscript", "blocking", "loading", "stale",
	"skip_monitor", "skip_commandlog", "asking", "fast", "no_auth", "no_mandatory_keys", "no_async_loading",
	"no_multi", "movablekeys", "allow_busy",
}

// Has reports whether all of want are set.
func (f Flag) Has(want Flag) bool { return f&want == want }
