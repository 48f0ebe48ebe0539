package adapter

import "bytes"

// kind says what a request means for its session.
type kind uint8

const (
	ordinary kind = iota
	// unfamiliar has the few words of a SELECT, AUTH or MULTI that the server has renamed. If it gets OK as those do, it
	// pins its session.
	unfamiliar
	// blocks may wait, and does nothing if the server ends that wait.
	blocks
	scans
	// definesScript has a script's body, and callsScript its digest.
	definesScript
	callsScript
	// checksScripts asks whether scripts are cached.
	checksScripts
	unwatches
	// showsScript is the adapter's own SCRIPT SHOW.
	showsScript

	// The kinds from here on begin or end a transaction.
	begins
	executes
	discards
	// discardsInstead is the DISCARD that the adapter sends for an EXEC whose WATCH was on another server.
	discardsInstead
	resets

	// The kinds from here on change the state, and pin a session if they do so within a transaction.
	watches
	logsIn
	greets
	sets
	tracks
	caches
	subscribes
	unsubscribes
	// pins does something that cannot be repeated elsewhere, if it succeeds.
	pins

	// obscures is not answered by exactly one reply, or changes how later requests are.
	obscures
)

func (k kind) changesState() bool { return k >= watches }

// word holds a command's name or an option in lower case. One that does not fit matches nothing.
type word [16]byte

func (w *word) lower(text []byte) []byte {
	if len(text) > len(w) {
		return nil
	}
	for i, c := range text {
		if 'A' <= c && c <= 'Z' {
			c += 'a' - 'A'
		}
		w[i] = c
	}
	return w[:len(text)]
}

func is(text []byte, lower string) bool {
	var w word
	return string(w.lower(text)) == lower
}

func has(argv [][]byte, lower string) bool {
	for _, text := range argv {
		if is(text, lower) {
			return true
		}
	}
	return false
}

// IsProbe reports whether a command is one of a health check, which may well be content with NOAUTH.
func IsProbe(command []byte) bool { return is(command, "ping") || is(command, "quit") }

// kindOf classifies a request, which has at least one word.
func kindOf(argv [][]byte) kind {
	var name, second word
	var subcommand []byte
	if len(argv) > 1 {
		subcommand = argv[1]
	}
	switch string(name.lower(argv[0])) {
	case "blpop", "brpop", "brpoplpush", "blmove", "blmpop", "bzpopmin", "bzpopmax", "bzmpop", "xread", "xreadgroup",
		"wait", "waitaof":
		return blocks
	case "scan", "hscan", "sscan", "zscan":
		return scans
	case "eval", "eval_ro":
		return definesScript
	case "evalsha", "evalsha_ro":
		return callsScript
	case "script":
		return kindOfScript(second.lower(subcommand))
	case "client":
		return kindOfClient(second.lower(subcommand))
	case "multi":
		return begins
	case "exec":
		return executes
	case "discard":
		return discards
	case "reset":
		return resets
	case "watch":
		return watches
	case "unwatch":
		return unwatches
	case "auth":
		return logsIn
	case "hello":
		return greets
	case "select", "readonly", "readwrite":
		return sets
	case "subscribe", "psubscribe", "ssubscribe":
		return subscribes
	case "unsubscribe", "punsubscribe", "sunsubscribe":
		return unsubscribes
	case "quit", "himport":
		return pins
	case "monitor", "sync", "psync", "replconf":
		return obscures
	case "set", "mset", "rename", "pfmerge", "xsetid", "swapdb", "flushdb", "flushall", "save", "config", "acl",
		"function", "memory", "slowlog", "commandlog", "debug", "fcall", "fcall_ro": // These may get OK too.
		return ordinary
	}
	const authWordsMax = 3
	if isOfModule := bytes.IndexByte(argv[0], '.') > 0; len(argv) <= authWordsMax && !isOfModule {
		return unfamiliar
	}
	return ordinary
}

func kindOfScript(subcommand []byte) kind {
	switch string(subcommand) {
	case "load":
		return definesScript
	case "exists":
		return checksScripts
	case "debug":
		return obscures
	}
	return ordinary
}

func kindOfClient(subcommand []byte) kind {
	switch string(subcommand) {
	case "id", "info", "list", "getname", "getredir", "trackinginfo", "kill", "pause", "unpause", "unblock", "help":
		return ordinary
	case "setname", "setinfo", "no-evict", "no-touch", "capa", "import-source":
		return sets
	case "tracking":
		return tracks
	case "caching":
		return caches
	case "reply":
		return obscures
	}
	return pins
}

// kindOfLong classifies a request of which only the beginning is known. Its arguments are never read.
func kindOfLong(beginning []byte) kind {
	const nameLine = 2 // behind the array's header, and that of the name
	lines := bytes.SplitN(beginning, []byte("\r\n"), nameLine+2)
	if len(lines) <= nameLine || kindOf(lines[nameLine:nameLine+1]) >= begins {
		return obscures
	}
	return ordinary
}
