package persistence

import (
	"valkey/frontend/resp"
	"valkey/server/engine"
)

// Wire errors of LOADRDB.
const (
	ErrUploadRole    = resp.Error("ERR LOADRDB needs a primary")
	ErrUploadTaken   = resp.Error("ERR another client is loading a file")
	ErrNoUpload      = resp.Error("ERR this client is loading no file")
	ErrUploadSize    = resp.Error("ERR the size of the file is not what LOADRDB BEGIN has announced")
	ErrUploadNotDone = resp.Error("ERR the file is not loaded yet")
)

// ErrUploadFailed is the answer to every step of LOADRDB after its file has failed.
func ErrUploadFailed(cause error) error {
	return engine.Errorf("loading the file has failed: %s", cause)
}

// ErrUploadModule refuses LOADRDB BEGIN because the named module would lose track of its values if the file were loaded
// beside the live data.
func ErrUploadModule(name string) resp.Error {
	return resp.Error("ERR LOADRDB is not safe with the module " + name + ": restore in place, with STAGE")
}

// errSetAside wraps a failure of SETASIDE, such as an unknown name or a disk error.
func errSetAside(cause error) error { return engine.Errorf("%s", cause) }
