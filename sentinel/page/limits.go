package page

import (
	"slices"
	"strconv"

	"valkey/protocol/outlook"
	"valkey/sentinel/monitor"
)

// atLimit describes a primary that turns applications away for one of its limits. ok is false if nothing shows that.
func (f *fleet) atLimit() (a answer, ok bool) {
	who := f.primaryInWords()
	turnsAway := func(what, text, remedy string) (answer, bool) {
		return isRefusing.answer("applications are turned away: "+who+" "+what, sentence(who+" "+text)).
			withRemedy(remedy), true
	}
	switch {
	case f.isOutOfMemory() && f.infoField("mem_unevictable") != "":
		return turnsAway("refuses writes at maxmemory", "answers writes with OOM",
			"raise maxmemory, or delete keys that evictable-databases and maxmemory-policy spare")
	case f.isOutOfMemory():
		return turnsAway("refuses writes at maxmemory", "answers writes with OOM",
			"raise maxmemory, delete keys, or choose a maxmemory-policy that can evict them")
	case f.hidesLackOfReplicas():
		return turnsAway("refuses writes for min-replicas-to-write", "answers writes with NOREPLICAS", replicasRemedy)
	case f.isAtMaxclients():
		return turnsAway("refuses new connections at maxclients", "serves only the clients that are connected already",
			"raise maxclients, or look for leaked connections in CLIENT LIST")
	}
	return a, false
}

// isOutOfMemory reports whether writes get OOM. A cache that evicts is often a little above maxmemory, and takes them.
func (f *fleet) isOutOfMemory() bool {
	if f.hasRejected(monitor.RejectsForMemory) {
		return true
	}
	if told := f.infoField(outlook.Field); told != "" {
		return outlook.Parse(told).Refusal == outlook.OutOfMemory
	}
	limit, used := f.infoNumber("maxmemory"), f.infoNumber("used_memory")-f.infoNumber("mem_not_counted_for_evict")
	return f.infoField("maxmemory_policy") == "noeviction" && limit > 0 && used > limit
}

// hidesLackOfReplicas reports whether a stock server has some good replicas, but too few. Ours says how many it needs,
// so that [fleet.refusal] is exact, and the page is green as soon as the replicas are back.
func (f *fleet) hidesLackOfReplicas() bool {
	isStock := f.infoField(outlook.Field) == ""
	return isStock && f.infoField("min_slaves_good_slaves") != "" && f.hasRejected(monitor.RejectsForReplicas)
}

// isAtMaxclients reports whether new clients are refused. Only the counter shows that under maxclients-reserved.
func (f *fleet) isAtMaxclients() bool {
	limit := f.infoNumber("maxclients")
	taken := f.infoNumber("connected_clients") + f.infoNumber("connected_slaves") - f.infoNumber("absent_clients")
	// Protected mode raises the same counter, so that counts only for a server that is at least half full.
	return limit > 0 && (taken >= limit || 2*taken >= limit && f.hasRejected(monitor.RejectsConnections))
}

func (f *fleet) hasRejected(kind monitor.Rejection) bool {
	return slices.Contains(f.info.Rejections, kind)
}

// infoNumber returns a field of the primary's last INFO as an integer, or 0 if it is missing.
func (f *fleet) infoNumber(name string) int64 {
	n, _ := strconv.ParseInt(f.infoField(name), 10, 64)
	return n
}
