package client

import "strings"

// Code identifies a kind of reply, so that a program can act on it without depending on its wording. An upper-case code
// is the first word of an error. Any other code appears in square brackets within the reply.
type Code string

// These codes appear in brackets in the replies of our servers and sentinels.
const (
	FewReplicas       Code = "few-replicas"
	FrontBypassed     Code = "front-bypassed"
	FrontFewSentinels Code = "front-few-sentinels"
	FrontNoPrimary    Code = "front-no-primary"
	FrontNoReplica    Code = "front-no-replica"
	FrontOneShard     Code = "front-one-shard"
	FrontPortTaken    Code = "front-port-taken"
	FrontStranded     Code = "front-stranded"
	MachineRisk       Code = "machine-risk"
	MoveRehearsal     Code = "move-rehearsal"
	NoNewLinks        Code = "no-new-links"
	NoRoomBeside      Code = "no-room-beside"
	OldServerBack     Code = "old-server-back"
	OlderMembers      Code = "older-members"
	PrimaryauthWrong  Code = "primaryauth-wrong"
	PromotionDenied   Code = "promotion-denied"
	PromotionRenamed  Code = "promotion-renamed"
	ReplicationDenied Code = "replication-denied"
	SyncAlone         Code = "sync-alone"
	SyncLoneLost      Code = "sync-lone-lost"
	SyncNoSpare       Code = "sync-no-spare"
	SyncOlderSentinel Code = "sync-older-sentinel"
	SyncWaits         Code = "sync-waits"
	UnfitTarget       Code = "unfit-target"
	VotesChanging     Code = "votes-changing"
	WouldRefuseWrites Code = "would-refuse-writes"
)

// These codes name errors for which Valkey has only the generic prefix ERR. They are recognized by their text; see
// uncoded.
const (
	BadSyntax         Code = "bad-syntax"
	MigrateRefused    Code = "migrate-refused"
	MigrateUnanswered Code = "migrate-unanswered"
	NoACLFile         Code = "no-acl-file"
	NoSuchDatabase    Code = "no-such-database"
	NoSuchPrimary     Code = "no-such-primary"
	NotSaved          Code = "not-saved"
	SnapshotFailed    Code = "snapshot-failed"
	SnapshotRunning   Code = "snapshot-running"
	UnknownCommand    Code = "unknown-command"
	UnknownNode       Code = "unknown-node"
	UnknownSubcommand Code = "unknown-subcommand"
)

// uncoded lists the texts that identify a code in replies that do not carry it. The texts cannot change: they are
// either Valkey's, which our servers reproduce exactly, or come from our past releases.
var uncoded = map[Code][]string{
	BadSyntax:         {"ERR syntax error"},
	NoACLFile:         {"not configured to use an ACL file"},
	NoRoomBeside:      {"it does not fit beside the present data"}, // The wording of release 0.5.0.
	NoSuchDatabase:    {"ERR DB index is out of range", "ERR SELECT is not allowed in cluster mode"},
	NoSuchPrimary:     {"ERR No such master"},
	NotSaved:          {"ERR Failed to save config"},
	SnapshotFailed:    {"ERR BGSAVE failed"},
	SnapshotRunning:   {"ERR Background save already in progress", "ERR Another child process is active"},
	UnknownCommand:    {"ERR unknown command"},
	UnknownNode:       {"ERR Unknown node"},
	UnknownSubcommand: {"ERR unknown subcommand", "ERR Unknown subcommand"},
	MigrateRefused:    {"Target instance replied with error"},
	MigrateUnanswered: {"error or timeout reading"},
	VotesChanging:     {"Replace no Sentinel yet"}, // The wording of release 0.2.0.
}

// In reports whether reply carries the code, or one of the code's texts in uncoded.
func (c Code) In(reply string) bool {
	if first, _, _ := strings.Cut(reply, " "); first == string(c) || strings.Contains(reply, "["+string(c)+"]") {
		return true
	}
	for _, words := range uncoded[c] {
		isQuoted := strings.Contains(reply, "("+words) // A sentinel cites a server's error in parentheses.
		if strings.Contains(reply, words) && !isQuoted {
			return true
		}
	}
	return false
}
