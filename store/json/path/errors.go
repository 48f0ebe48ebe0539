package path

import "fmt"

// Error is the reason why a search failed. Its text is valkey-json's error reply.
type Error struct {
	text string
	// Fatal says that the error ends the whole search. Other errors end only one branch of a wildcard, slice, filter or
	// recursive descent, and read commands ignore them if the path is a JSONPath.
	Fatal bool
}

func (e *Error) Error() string { return e.text }

// IsFatal reports whether err is a fatal Error. It returns false for nil.
func IsFatal(err error) bool {
	e, ok := err.(*Error) //nolint:errorlint // never wrapped, and asked for each branch of a search
	return ok && e.Fatal
}

// The errors that commands tell apart.
var (
	ErrSyntax   error = &Error{"SYNTAXERR Invalid JSON path", true}
	ErrLong     error = &Error{"LIMIT Query string size limit is exceeded", true}
	ErrMissing  error = &Error{"NONEXISTENT JSON path does not exist", false}
	ErrNotArray error = &Error{"WRONGTYPE JSON element is not an array", false}
	ErrBounds   error = &Error{"OUTOFBOUNDARIES Array index is out of bounds", false}
	ErrLiteral  error = &Error{"SYNTAXERR Failed to parse JSON string due to syntax error", false}
)

var (
	errNoMemory    error = &Error{"OOM The path selects more values than there is memory for", true}
	errName        error = &Error{"SYNTAXERR Invalid object member name", true}
	errNumber      error = &Error{"SYNTAXERR Invalid number", true}
	errIdentifier  error = &Error{"SYNTAXERR Invalid identifier", true}
	errEmpty       error = &Error{"SYNTAXERR Expression token cannot be empty", true}
	errIndex       error = &Error{"SYNTAXERR Array index is not a number", true}
	errStride      error = &Error{"SYNTAXERR Step in the slice cannot be zero", true}
	errParentheses error = &Error{"LIMIT Parser recursion depth is exceeded", true}
	errRepeats     error = &Error{"LIMIT Unions in the query string select one value too often", true}
	errDescents    error = &Error{
		"LIMIT Total number of recursive descent tokens in the query string exceeds the limit", true,
	}
	errWork    error = &Error{"LIMIT The path visits the values of the document too often", true}
	errPattern error = &Error{
		`SYNTAXERR Regular expressions with \<, \>, \b{...}, or with [, &&, -- or ~~ in brackets are not supported`, true,
	}
	errPatternClasses error = &Error{"LIMIT The regular expression has too many classes", true}
	errBoundary       error = &Error{`ERR \b and \B are not supported for a string with letters beyond ASCII`, true}

	errDots      error = &Error{"SYNTAXERR Invalid dot sequence", false}
	errDollar    error = &Error{"SYNTAXERR Dollar sign cannot apply to non-root element", false}
	errWildcard  error = &Error{"ERR Invalid use of wildcard", false}
	errNotObject error = &Error{"ERROR Cannot insert a member into a non-object value", false}
)

func errUnsupported(offset int) error {
	return &Error{fmt.Sprintf("SYNTAXERR Invalid JSON path at offset %d. Functions, arithmetic, "+
		"operators that are words, and arrays or objects as literals are not supported", offset), true}
}
