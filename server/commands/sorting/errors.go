package sorting

import "valkey/frontend/resp"

// Wire errors of this family.
const (
	errScores = resp.Error("ERR One or more scores can't be converted into double")
	errBy     = resp.Error("ERR BY option of SORT denied due to insufficient ACL permissions.")
	errGet    = resp.Error("ERR GET option of SORT denied due to insufficient ACL permissions.")

	errBySlot  = resp.Error("ERR BY option of SORT denied in Cluster mode when " + otherSlots)
	errGetSlot = resp.Error("ERR GET option of SORT denied in Cluster mode when " + otherSlots)
	otherSlots = "keys formed by the pattern may be in different slots."
)
