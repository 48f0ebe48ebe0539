//go:build cgo

package modhost

import (
	"errors"
	"strings"

	"valkey/frontend/resp"
)

// Why a module cannot be unloaded. Clients get these texts.
var (
	errNoSuchModule  = errors.New("no such module with that name")
	errUnloadRefused = errors.New("operation not possible.") //nolint:staticcheck // Valkey's reply
	errUnloadRunning = errors.New("the module is running")
	errUnloadShared  = errors.New("the module exports APIs used by other modules. Please unload them first and try again")
	errUnloadBlocked = errors.New("the module has blocked clients. Please wait for them to be unblocked and try again")
	errUnloadTimer   = errors.New( //nolint:staticcheck // Valkey's reply
		"the module holds timer that is not fired. Please stop the timer or wait until it fires.")
	errUnloadACL = errors.New(
		"one or more ACL users reference commands from this module. Remove those ACL rules before unloading")
)

// errNoLoadConfigs undoes a load. Matched by Valkey's tests: the whole text.
var errNoLoadConfigs = errors.New( //nolint:staticcheck // as they match it
	"Module Configurations were not set, likely a missing LoadConfigs call. Unloading the module.")

// Errors for a directive's value that a module rejects, and for a module's change to a deleted user.
var (
	errValueRefused = errors.New("the module has refused the value")
	errUserGone     = errors.New("the user has been deleted")
)

// Replies to a command that cannot block.
const (
	errBlockInScript    = resp.Error("ERR Blocking module command called from Lua script")
	errBlockInExec      = resp.Error("ERR Blocking module command called from transaction")
	errBlockInReply     = resp.Error("ERR Blocking module command called from a Reply callback context")
	errBlockOutsideAuth = resp.Error("ERR Module blocking client on auth when not currently undergoing module " +
		"authentication")
	errBlockTimeout = resp.Error("ERR timeout is out of range")
)

// errCallNoUser refuses a module's Call that is to run with a user's permissions, when the context has no user.
const errCallNoUser = resp.Error("ERR cannot run as user, no user directly attached to context or context's client")

// errOpenReply replaces a reply whose postponed length was never set, which would leave the client waiting for the
// rest.
const errOpenReply = resp.Error("ERR the module has not set the length of its reply")

// errDeniedBy turns a module's reason for denying a login into an error reply. A reason that begins with a dash has its
// own error code.
func errDeniedBy(why string) error {
	why = strings.NewReplacer("\r", " ", "\n", " ").Replace(why)
	if text, coded := strings.CutPrefix(why, "-"); coded {
		return resp.Error(text)
	}
	return resp.Error("ERR " + why)
}

func errMigrationUnsupported(module string) resp.Error {
	return resp.Error("ERR The module " + module + " does not support atomic slot migrations. Please ensure all modules " +
		"have declared support for atomic slot migration and try again")
}

// errSlotMoved replaces the reply to a blocked write whose slot has moved. The write may have been made before the
// move, so the client is not redirected to repeat it.
const errSlotMoved = resp.Error("UNBLOCKED the slot has moved while the command was running")
