package vector

import "errors"

// Errors of Decode, Set and Search.
var (
	ErrDimension = errors.New("the vector has the wrong number of dimensions")
	ErrNotFinite = errors.New("the vector contains NaN or infinity")
	ErrStopped   = errors.New("the search was stopped")
)
