// Package retry marks errors for a loop that polls until a condition holds. An error without a mark is retried for a
// limited time.
package retry

import (
	"errors"
	"fmt"
)

type finalError struct{ error }

func (e finalError) Unwrap() error { return e.error }

// Final marks an error that waiting will not cure, so polling stops at once.
func Final(err error) error { return finalError{err} }

// Finalf is like fmt.Errorf, and marks the error with [Final].
func Finalf(format string, args ...any) error { return Final(fmt.Errorf(format, args...)) }

// IsFinal reports whether err wraps an error from [Final].
func IsFinal(err error) bool {
	_, found := errors.AsType[finalError](err)
	return found
}

type busyError struct{ error }

// Busy marks a condition that will clear by itself but may take long, such as loading. It restarts the loop's timeout.
func Busy(err error) error { return busyError{err} }

// IsBusy reports whether err wraps an error from [Busy].
func IsBusy(err error) bool {
	_, found := errors.AsType[busyError](err)
	return found
}
