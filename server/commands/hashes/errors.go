package hashes

import "valkey/frontend/resp"

// Wire errors.
const (
	errValueInteger = resp.Error("ERR hash value is not an integer")
	errValueFloat   = resp.Error("ERR hash value is not a float")
	errInfinite     = resp.Error("ERR value is NaN or Infinity")
	errFieldCount   = resp.Error("ERR numfields should be greater than 0 and match the provided number of fields")
)
