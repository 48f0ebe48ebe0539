//go:build cgo

package modhost

import (
	"errors"
	"strings"
	"unsafe"

	"valkey/frontend/acl"
	"valkey/frontend/session"
	"valkey/server/engine"
)

// resultEvents are the events that report how each command ends.
var resultEvents = []eventID{eventCommandSuccess, eventCommandFailure, eventCommandRejected, eventCommandACLRejected}

// commandResult has the layout of the API's struct for resultEvents.
type commandResult struct {
	version  uint64
	name     *byte
	us       int64
	changes  int64
	clientID uint64
	ofModule int32
	argc     int32
	argv     **String
	// rejection is the error, or the key or channel that was denied. It is NULL if there is neither.
	rejection *byte
}

// aclSubevents are the subevents of eventCommandACLRejected. Subevent 0 means that the client has not authenticated.
var aclSubevents = map[acl.Reason]int{
	acl.DeniedCommand: 1, acl.DeniedKey: 2, acl.DeniedChannel: 3, acl.DeniedDatabase: 4,
}

func reportResult(c *engine.Call, ns, changes int64) {
	id := eventCommandSuccess
	if c.Failed {
		id = eventCommandFailure
	}
	fireResult(event{id: id}, c, commandResult{us: ns / 1000, changes: changes}, "")
}

func reportRefusal(c *engine.Call, err error) {
	ev, rejection := event{id: eventCommandACLRejected}, ""
	switch cl := c.Client; {
	case errors.Is(err, session.ErrNoAuth):
	case strings.HasPrefix(err.Error(), "NOPERM"):
		db := cl.DB
		if cl.Multi != nil {
			db = cl.Multi.DB
		}
		request := acl.Request{Command: c.Cmd, Argv: c.Argv, DB: db, Databases: c.Store.Databases()}
		why, at := c.Front.Users.Check(cl.User, request)
		ev.subevent = aclSubevents[why]
		if why == acl.DeniedKey || why == acl.DeniedChannel {
			rejection = string(c.Argv[at])
		}
	default:
		ev.id, rejection = eventCommandRejected, "-"+err.Error()
	}
	fireResult(ev, c, commandResult{}, rejection)
}

func fireResult(ev event, c *engine.Call, result commandResult, rejection string) {
	// MayNest ends the recursion: a listener's own commands are reported too.
	if !host.events.wanted(ev.id) || !host.access.MayNest() {
		return
	}
	var args stringList
	args.fill(&host.strings, c.Argv)
	result.version = eventVersion
	result.argc = int32(len(c.Argv))
	result.argv = unsafe.SliceData(args.all)
	result.clientID, result.ofModule = idOf(c.Client), cBool(c.Client.Internal)
	if c.Cmd != nil {
		result.name = host.names.of(c.Cmd.FullName)
	}
	if rejection != "" {
		result.rejection = cString(rejection)
		defer cFree(result.rejection)
	}
	fireWith(ev, result)
	args.empty(&host.strings)
	cFree(unsafe.SliceData(args.all))
}
