package mux

import "errors"

// Each of these errors ends the multiplexed connection (the link).
var (
	ErrFrame  = errors.New("the link has carried a malformed frame")
	ErrWindow = errors.New("a stream of the link has exceeded its window")
	ErrSilent = errors.New("the link has fallen silent")
)
