package admission

import "time"

const (
	// RunEvery is how often the shell must call [Controller.Running].
	RunEvery = 100 * time.Millisecond
	// StallMin is the gap between two such calls from which the process has stood still, and may have missed entries.
	StallMin = 250 * time.Millisecond
	// CatchUpMax is how long addresses are held back after that. A sentinel in a minority then answers what it knows.
	CatchUpMax = 500 * time.Millisecond
	// ConfirmMax is how long a consistent read waits. Clients give a sentinel about a second before they ask the next.
	ConfirmMax = 750 * time.Millisecond
	// FormingMax is how long sentinels that have met take to form their group, or to learn of a new primary.
	FormingMax = 1500 * time.Millisecond
	// ElectionMax is how long a group takes to replace a leader whose connections have broken.
	ElectionMax = 500 * time.Millisecond

	// retryEvery is the pause after a question that failed, and between two looks at a group that is forming.
	retryEvery = 50 * time.Millisecond
)
