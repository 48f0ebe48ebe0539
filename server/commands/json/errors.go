package json

import (
	"errors"

	"valkey/frontend/resp"
	"valkey/frontend/session"
	"valkey/server/engine"
	"valkey/store/json"
	"valkey/store/json/path"
)

const (
	errSyntax     = resp.Error("SYNTAXERR Command syntax error")
	errParse      = resp.Error("SYNTAXERR Failed to parse JSON string due to syntax error")
	errEncoding   = resp.Error("SYNTAXERR Failed to parse JSON string due to invalid UTF-8")
	errNotRoot    = resp.Error("SYNTAXERR A new Valkey key's path must be root")
	errNotStatic  = resp.Error("Err wrong static path")
	errNoKey      = resp.Error("NONEXISTENT Document key does not exist")
	errNoDocument = resp.Error("WRONGTYPE Not a JSON document key")

	errValueNotNumber  = resp.Error("WRONGTYPE Value is not a number")
	errValueNotString  = resp.Error("WRONGTYPE Value is not a string")
	errValueNotInteger = resp.Error("WRONGTYPE Value is not an integer")

	errNotNumber = resp.Error("WRONGTYPE JSON element is not a number")
	errNotBool   = resp.Error("WRONGTYPE JSON element is not a bool")
	errNotString = resp.Error("WRONGTYPE JSON element is not a string")
	errNotObject = resp.Error("WRONGTYPE JSON element is not an object")
	errNotArray  = resp.Error("WRONGTYPE JSON element is not an array")

	errSum     = resp.Error("OVERFLOW Addition would overflow")
	errProduct = resp.Error("OVERFLOW Multiplication would overflow")

	errSize  = resp.Error("LIMIT Document size limit is exceeded")
	errDepth = resp.Error("LIMIT Document path nesting limit is exceeded")
	errSpace = resp.Error("LIMIT The reply would have too much white space")
)

// redisErrors maps errors to RedisJSON's wording, for the errors that RedisJSON's clients distinguish.
var redisErrors = []struct{ ours, theirs error }{
	{errNoKey, resp.Error("ERR could not perform this operation on a key that doesn't exist")},
	{errNotRoot, resp.Error("ERR new objects must be created at the root")},
	{errNoDocument, resp.Error("Existing key has wrong Redis type")},
	{path.ErrMissing, resp.Error("ERR Path does not exist")},
	{path.ErrBounds, resp.Error("ERR index out of bounds")},
}

func redisError(err error) error {
	for _, e := range redisErrors {
		if errors.Is(err, e.ours) {
			return e.theirs
		}
	}
	return err
}

// errArity returns the arity error with the command's name spelled as the client sent it, as Valkey's modules do.
func errArity(c *engine.Call) error {
	return session.Errorf("wrong number of arguments for '%s' command", c.Argv[0])
}

// parseError converts an error of the JSON parser into the reply for the client.
func parseError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, json.ErrDepth):
		return errDepth
	case errors.Is(err, json.ErrEncoding):
		return errEncoding
	}
	return errParse
}

// isAbsence reports whether err means a missing key or a missing or malformed path, to which some commands reply null
// or 0.
func isAbsence(err error) bool {
	return errors.Is(err, errNoKey) || errors.Is(err, path.ErrMissing) || errors.Is(err, path.ErrSyntax)
}

var errSelectedTwice = engine.Errorf("a path that selects one value several times is not supported by this command")
