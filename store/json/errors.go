package json

import "errors"

// Errors for text that the Parser rejects.
var (
	ErrSyntax   = errors.New("the text is not JSON")
	ErrEncoding = errors.New("a string is not UTF-8")
	ErrRange    = errors.New("a number is out of range")
	ErrDepth    = errors.New("arrays and objects are nested too deeply")
)
