package core

// Event is an input to Schedule.Step, about the RDB file or the AOF.
type Event interface{ event() }

// Events about the RDB file.
type (
	// Loaded says that the server has its data and begins to serve: save points count from here.
	Loaded struct{}
	// SaveTick is the periodic check for a save that is due.
	SaveTick struct{}
	// SaveAsked is a BGSAVE command. Step returns an Answer, or else a Save action, in which case the Answer comes with
	// the SaveTried event that follows.
	SaveAsked struct{ Schedule, InExec bool }
	// CancelAsked is a BGSAVE CANCEL command. Step returns an Answer.
	CancelAsked struct{}
	// SaveTried reports whether the Save action could start a background save. Step returns an Answer.
	SaveTried struct {
		Save
		Failed bool
	}
	// SaveEnded says that a background save has ended.
	SaveEnded struct{ Outcome Outcome }
	// SavedNow says that a synchronous save, such as SAVE, has succeeded.
	SavedNow struct{}
	// Changed says that a setting or the AOF's error has changed, so Step must decide anew whether writes are refused.
	Changed struct{}
)

// Events about the AOF.
type (
	// LogFound says that the server starts with the AOF on, which needs no rewrite.
	LogFound struct{}
	// LogOn turns the AOF on. ByHand means that a client has asked for it, which skips the backoff after failed rewrites.
	LogOn struct{ ByHand, InExec bool }
	// LogOff turns the AOF off.
	LogOff struct{}
	// LogAdopts turns the AOF on with the snapshot of a full sync as its base. That counts as a rewrite, so RewriteEnded
	// must follow.
	LogAdopts struct{}
	// LogMoves says that the rewrite about to begin starts the AOF anew in another directory.
	LogMoves struct{}
	// LogTick is the periodic check for a rewrite that is due.
	LogTick struct{}
	// RewriteAsked is a BGREWRITEAOF command. Step returns an Answer.
	RewriteAsked struct{ InExec bool }
	// RewriteEnded is the end of a rewrite.
	RewriteEnded struct{ Outcome Outcome }
)

func (Loaded) event()       {}
func (SaveTick) event()     {}
func (SaveAsked) event()    {}
func (CancelAsked) event()  {}
func (SaveTried) event()    {}
func (SaveEnded) event()    {}
func (SavedNow) event()     {}
func (Changed) event()      {}
func (LogFound) event()     {}
func (LogOn) event()        {}
func (LogOff) event()       {}
func (LogAdopts) event()    {}
func (LogMoves) event()     {}
func (LogTick) event()      {}
func (RewriteAsked) event() {}
func (RewriteEnded) event() {}

// Outcome is how a save or a rewrite has ended.
type Outcome int

// The outcomes.
const (
	Succeeded Outcome = iota
	Unwanted          // cancelled on purpose; not a disk failure
	Failed
)

// Action is an output of Schedule.Step. The caller carries the actions out in order.
type Action interface{ action() }

type (
	// Save starts a background save. SaveTried has to follow.
	Save struct{ Scheduled bool }
	// AbortSave cancels the snapshots that count as a running BGSAVE: saves of the RDB file, and full syncs.
	AbortSave struct{}
	// DeductSaved subtracts Changes from the server's count of unsaved changes.
	DeductSaved struct{ Changes int64 }
	// Rewrite starts an AOF rewrite. First means that it turns the AOF on, so writes are appended only from the moment of
	// its snapshot onward.
	Rewrite struct{ First bool }
	// AbortRewrite cancels the rewrite, which still counts as running until RewriteEnded.
	AbortRewrite struct{}
	// Writes says whether writes are accepted from now on, or why they get a MISCONF error.
	Writes string
	// Answer is the result for the client whose command caused the event.
	Answer string
	// Note is a line for the server's log.
	Note struct {
		Warning bool
		Text    string
	}
)

// The values of Writes.
const (
	Taken      Writes = "taken"
	SaveFailed Writes = "refused, a save failed"
	LogFailed  Writes = "refused, the log takes none"
	BaseFailed Writes = "refused, the log has no base"
)

// The answers.
const (
	Started     Answer = "started"
	Scheduled   Answer = "scheduled"
	Cancelled   Answer = "cancelled"
	Unscheduled Answer = "no longer scheduled"
	NotStarted  Answer = "could not start"
	Runs        Answer = "runs already"
	OtherRuns   Answer = "another snapshot runs"
	NoneRuns    Answer = "none runs"
)

func (Save) action()         {}
func (AbortSave) action()    {}
func (DeductSaved) action()  {}
func (Rewrite) action()      {}
func (AbortRewrite) action() {}
func (Writes) action()       {}
func (Answer) action()       {}
func (Note) action()         {}
