package frontport

import (
	"errors"

	"valkey/frontend/resp"
)

// Errors that a client is sent before any of its bytes has been forwarded. Later an error could land in the middle of a
// reply, so the connection is closed without one.
const (
	errMaxClients = resp.Error("ERR max number of clients reached")
	errLoop       = resp.Error("ERR The sentinels name this front port as the primary; choose another --port")
	errStopping   = resp.Error("MASTERDOWN The front port is shutting down")
	errLocal      = resp.Error("DENIED The primary is on this front port's loopback interface and would take you for a " +
		"local client; have the sentinels monitor it by another address")
)

var (
	errNoAnswer = errors.New("the server does not answer")
	errStranger = errors.New("another server has the address of the removed shard's primary")
	// errHangsUp is never sent; see route.hangsUp.
	errHangsUp = errors.New("the port has no shard")
)

func errFailed(cause error) resp.Error {
	return resp.Error("ERR The front port cannot forward the connection: " + cause.Error())
}
