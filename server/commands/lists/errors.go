package lists

import "valkey/frontend/resp"

const (
	errRank = resp.Error("ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... " +
		"or use negative to start from the end of the list")
	errMatches = resp.Error("ERR COUNT can't be negative")
	errMaxLen  = resp.Error("ERR MAXLEN can't be negative")
	errKeys    = resp.Error("ERR numkeys should be greater than 0")
	errCount   = resp.Error("ERR count should be greater than 0")
)
