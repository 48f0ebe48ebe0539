package text

import "errors"

// Errors of Set and Search.
var (
	ErrInvalidUTF8 = errors.New("the text is not valid UTF-8")
	ErrFull        = errors.New("the text index has no memory left")
	ErrNoOffsets   = errors.New("the index does not keep the positions of words")
	ErrStopped     = errors.New("the search was stopped")
)
