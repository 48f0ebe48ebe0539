package aclsync

import (
	"errors"

	"valkey/frontend/resp"
)

const errReplica = resp.Error("READONLY With replicate-acl, users are changed on the primary")

var errPassword = errors.New("with replicate-acl, the password is set on the primary first")
