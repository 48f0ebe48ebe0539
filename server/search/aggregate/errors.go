package aggregate

import "valkey/server/search/schema"

// ErrStopped means that a run was asked to stop.
const ErrStopped = schema.Error("Aggregate operation cancelled due to timeout")

const (
	errMemory     = schema.Error("Aggregate operation needs more than 1 GiB of memory")
	errNoRoom     = schema.Error("OOM the aggregation needs more memory than the process has left")
	errStages     = schema.Error("Too many stages")
	errColumns    = schema.Error("Too many fields")
	errComplex    = schema.Error("Expression too complex")
	errExpression = schema.Error("Invalid or missing expression")
	errQuote      = schema.Error("Missing trailing quote")
	errEmptyLoad  = schema.Error("Empty argument in LOAD clause not allowed")
	errApplyName  = schema.Error("`AS` argument to APPLY clause is missing/invalid")
	errGroupField = schema.Error("Group field reference must start with '@'")
	errFirstBy    = schema.Error("FIRST_VALUE: expected BY keyword after field")
	errFirstOrder = schema.Error("FIRST_VALUE: expected ASC or DESC")
	errQuantile   = schema.Error("Percentage must be between 0.0 and 1.0")
	errSampleSize = schema.Error("Sample size too large")
	errFormat     = schema.Error("Bad format string: only %s and %% are known, and each %s needs an argument")
)

func errNoParameter(name string) error { return schema.Errorf("parameter %s not found.", name) }
