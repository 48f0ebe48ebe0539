// Package discovery decides whom a front port follows: which sentinels it asks and believes, and which primary it takes
// from their answers. It is pure. A time is a positive duration since any origin, and 0 means never.
//
// An address proves little, since another fleet may inherit it. A group's id is not enough either: a group can be
// re-created, and stock and older sentinels show none.
//
// # Terms
//
//   - seed: an address in --sentinels.
//   - group: the sentinels that share one Raft log. A member is one of them.
//   - roster: a sentinel's list of its group's members and servers (package checkin).
//
// Start reading at Tracker.
package discovery
