package session

import "fmt"

// Log levels of Host.Log.
const (
	LogDebug = iota
	LogVerbose
	LogNotice
	LogWarning
)

// LogField is a named value that follows the constant message of a log line. It lets packages that import no logger
// write structured fields too.
type LogField struct{ Name, Value string }

// LogText returns a field that holds text.
func LogText(name, value string) LogField { return LogField{name, value} }

// LogInt returns a field that holds a number. Its name ends in the unit, if there is one.
func LogInt[N ~int | ~int32 | ~int64 | ~uint64](name string, value N) LogField {
	return LogField{name, fmt.Sprintf("%d", value)}
}

// LogErr returns the field "error" for a non-nil err.
func LogErr(err error) LogField { return LogField{"error", err.Error()} }
