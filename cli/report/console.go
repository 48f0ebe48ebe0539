// Package report is a long job's dialogue with the operator: its messages, its progress and its questions.
package report

import "errors"

// ErrInterrupted is the error of a job that the operator has interrupted.
var ErrInterrupted = errors.New("interrupted")
