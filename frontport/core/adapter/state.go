package adapter

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"valkey/frontend/resp"
	"valkey/protocol/keep"
)

// state is what the answered requests have made of a session.
type state struct {
	// login is the last AUTH that has succeeded, or nil.
	login []byte
	// settings are the last requests that have set something, oldest first.
	settings      []setting
	subscriptions [len(subscribeCommands)]map[string]struct{}
	scripts       map[*script]struct{}
	// checked has the digests that the last command has asked about. The client relies on the answer until the end of
	// its next command or transaction, which would run by half without those scripts.
	checked []string

	// queued has the requests of the open transaction.
	queued          []byte
	isInTransaction bool
	// isAborted is set if the server has refused one of them, and lacksQueued if the adapter has no copy of one.
	isAborted, lacksQueued bool

	isLoggedIn, speaksRESP3 bool
	isWatching              bool
	// isCaching is set from CLIENT CACHING to the end of the next command or transaction.
	isTracking, isCaching bool
	isPinned              bool
}

type setting struct {
	name    string
	request []byte
}

// subscribeCommands are in the order of keep.Lists.
var subscribeCommands = [...]string{"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"}

// invalidationChannel has the invalidations that another connection redirects to this one's client id, which changes.
const invalidationChannel = "__redis__:invalidate"

func (s *state) listens() bool {
	return len(s.subscriptions[0])+len(s.subscriptions[1])+len(s.subscriptions[2]) > 0
}

// hearsKeyEvents reports whether a subscription may get keyspace notifications. An old server that takes over expires
// keys before any pause can begin, so such a subscriber would miss events without knowing.
func (s *state) hearsKeyEvents() bool {
	const prefix = "__key"
	for name := range s.subscriptions[0] {
		if strings.HasPrefix(name, prefix) {
			return true
		}
	}
	for pattern := range s.subscriptions[1] {
		literal := pattern[:strings.IndexAny(pattern+"*", `*?[\`)]
		if strings.HasPrefix(literal, prefix) || strings.HasPrefix(prefix, literal) {
			return true
		}
	}
	return false
}

func (s *state) isMovable() bool { return !s.isPinned && !s.lacksQueued }

// follow applies the first reply to a request, and returns how many replies the request gets in all. text is nil if the
// request was not copied. reply may be cut short.
func (s *state) follow(shared *Shared, k kind, text, reply []byte) (replies int) {
	hasFailed := resp.Kind(reply[0]) == resp.KindError || resp.Kind(reply[0]) == resp.KindBulkError
	s.isLoggedIn = s.isLoggedIn || !hasFailed && k != resets && k != pins
	if !hasFailed && (k == definesScript || k == callsScript) {
		s.useScript(shared.scripts.add(k, shared.parse(text)))
	}
	wasCaching, checked := s.isCaching, s.checked
	s.isCaching, s.checked = false, nil
	switch {
	case k == resets && !hasFailed:
		*s = state{isPinned: s.isPinned}
	case k == executes, (k == discards || k == discardsInstead) && !hasFailed:
		s.isWatching = s.isWatching && !s.isInTransaction && hasFailed
		s.queued, s.isInTransaction, s.isAborted, s.lacksQueued = emptied(s.queued), false, false, false
	case s.isInTransaction:
		s.isCaching, s.checked = wasCaching, checked
		s.enqueue(k, text, hasFailed)
	case k == logsIn && s.login == nil && bytes.HasPrefix(reply, []byte(needsNoPassword)):
		// The client gets OK. Both sides accept the password if the user is named.
		argv := shared.parse(text)
		s.login = resp.AppendCommand(nil, argv[0], []byte("default"), argv[len(argv)-1])
	case hasFailed:
	case k == unfamiliar:
		s.isPinned = s.isPinned || string(reply) == keep.OK
	case k == begins:
		s.isInTransaction, s.isCaching, s.checked = true, wasCaching, checked
	case k == checksScripts:
		s.check(&shared.scripts, shared.parse(text)[2:])
	case k == definesScript && len(checked) > 0: // The client loads those that were missing.
		s.checked = checked
	case k == watches, k == unwatches:
		s.isWatching = k == watches
	case k == subscribes, k == unsubscribes:
		return s.changeSubscriptions(k, shared.parse(text))
	case k.changesState():
		s.change(k, shared.parse(text))
	}
	return 1
}

func (s *state) enqueue(k kind, text []byte, hasFailed bool) {
	switch {
	case k >= begins: // It takes effect within the reply to EXEC, or aborts the transaction only in some releases.
		s.isPinned = true
	case hasFailed:
		s.isAborted = true
	case text == nil:
		s.lacksQueued = true
	default:
		s.queued = append(s.queued, text...)
	}
}

// failedExec turns the reply to a DISCARD into that of an EXEC whose watched keys have changed.
func (s *state) failedExec(reply []byte) []byte {
	switch {
	case resp.Kind(reply[0]) == resp.KindError:
		return reply
	case s.isAborted:
		return []byte(execAborted)
	case s.speaksRESP3:
		return []byte("_\r\n")
	}
	return []byte("*-1\r\n")
}

// changeSubscriptions returns the number of confirmations: one for each name, and at least one.
func (s *state) changeSubscriptions(k kind, argv [][]byte) (confirmations int) {
	command := strings.Replace(strings.ToUpper(string(argv[0])), "UN", "", 1)
	list := &s.subscriptions[slices.Index(subscribeCommands[:], command)]
	if len(argv) == 1 {
		confirmations, *list = len(*list), nil
		return max(confirmations, 1)
	}
	for _, name := range argv[1:] {
		if k == unsubscribes {
			delete(*list, string(name))
			continue
		}
		if *list == nil {
			*list = map[string]struct{}{}
		}
		(*list)[string(name)] = struct{}{}
		s.isPinned = s.isPinned || string(name) == invalidationChannel
	}
	return len(argv) - 1
}

// change applies a request that has succeeded, so it has all the arguments that it needs.
func (s *state) change(k kind, argv [][]byte) {
	switch {
	case k == logsIn:
		s.login = resp.AppendCommand(nil, argv...)
	case k == greets:
		s.greet(argv)
	case k == caches:
		s.isCaching = true
	case k == tracks && len(argv) > 2:
		s.track(argv)
	case k == sets:
		s.set(nameOfSetting(argv), argv...)
	default:
		s.isPinned = true
	}
}

func nameOfSetting(argv [][]byte) string {
	words := argv[:1]
	switch {
	case is(argv[0], "readwrite"):
		return "readonly"
	case is(argv[0], "client") && is(argv[1], "setinfo"):
		words = argv[:min(len(argv), 3)]
	case is(argv[0], "client"):
		words = argv[:2]
	}
	return string(bytes.ToLower(bytes.Join(words, []byte(" "))))
}

// set replaces the setting of that name. Without words it only removes it.
func (s *state) set(name string, words ...[]byte) {
	s.settings = slices.DeleteFunc(s.settings, func(old setting) bool { return old.name == name })
	if len(words) > 0 {
		s.settings = append(s.settings, setting{name, resp.AppendCommand(nil, words...)})
	}
}

// greet takes HELLO apart, since later requests may replace each of its parts alone.
func (s *state) greet(argv [][]byte) {
	if len(argv) < 2 {
		return
	}
	s.speaksRESP3 = string(argv[1]) == "3"
	for options := argv[2:]; len(options) > 1; {
		if is(options[0], "auth") && len(options) > 2 {
			s.login, options = resp.AppendCommand(nil, options[:3]...), options[3:]
		} else { // HELLO names a client whose user may not run CLIENT SETNAME.
			s.set("client setname", argv[0], argv[1], options[0], options[1])
			options = options[2:]
		}
	}
	s.set("hello", argv[:2]...)
}

func (s *state) track(argv [][]byte) {
	const name = "client tracking"
	if is(argv[2], "off") {
		s.isTracking = false
		s.set(name)
		return
	}
	// A second call adds to the first one's prefixes.
	s.isPinned = s.isPinned || has(argv, "redirect") || s.isTracking && has(argv, "bcast")
	s.isTracking = true
	s.set(name, argv...)
}

func (s *state) residue(id uint64) residue {
	return residue{
		ID: id, IsAdapted: true, Wrote: true, Watched: s.isWatching, Aborted: s.isAborted, Caching: s.isCaching,
	}
}

// script returns the requests that rebuild the session, in the form of a keep.KindState frame.
func (s *state) script(r residue, isIdle bool) []byte {
	outline := keep.Outline{Requests: slices.Clone(s.login)}
	for _, each := range s.settings {
		outline.Requests = append(outline.Requests, each.request...)
	}
	outline.Requests = s.appendScripts(outline.Requests, isIdle)
	var lists keep.Lists
	for i, names := range s.subscriptions {
		lists[i] = slices.Sorted(maps.Keys(names))
		outline.Gaps = append(outline.Gaps, keep.Gap{At: len(outline.Requests), List: i, Command: subscribeCommands[i]})
	}
	if s.isInTransaction {
		outline.Requests = append(resp.AppendCommand(outline.Requests, "MULTI"), s.queued...)
	}
	text, _ := json.Marshal(r) // Numbers, strings and booleans always encode.
	outline.Requests = resp.AppendCommand(outline.Requests, keep.Command, string(text))
	return outline.Script(lists)
}
