package admission

import "time"

const (
	// RunEvery is how often the shell must call [Controller.Running].
	RunEvery = 100 * time.Millisecond
	// StallMin is the gap between two calls of [Controller.Running] beyond which the process counts as stalled, and may
	// have missed log entries.
	StallMin = 250 * time.Millisecond
	// CatchUpMax is the longest that address queries are held after a start or a stall. A sentinel in a minority then
	// answers from its local state.
	CatchUpMax = 500 * time.Millisecond
	// ConfirmMax is how long a consistent read waits. Clients give a sentinel about a second before they ask the next.
	ConfirmMax = 750 * time.Millisecond
	// FormingMax is how long sentinels that have met take to form their group, or to learn of a new primary.
	FormingMax = 1500 * time.Millisecond
	// ElectionMax is how long a group takes to replace a leader whose connections have broken.
	ElectionMax = 500 * time.Millisecond

	// retryEvery is the delay before a failed read barrier is retried, and the polling interval while a group is forming.
	retryEvery = 50 * time.Millisecond
)
