package info

import (
	"fmt"

	"valkey/frontend/session"
	"valkey/frontend/session/report"
	"valkey/internal/clock"
	"valkey/protocol/outlook"
	"valkey/protocol/syncset"
	"valkey/server/engine"
	"valkey/server/strict/barrier"
)

var roleFields = []field{{"role", func(r *reading) any {
	if r.repl.Primary != nil {
		return "slave"
	}
	return "master"
}}}

// copying returns a field that is shown only on a replica.
func copying(name string, value func(*reading) any) field {
	return field{name, func(r *reading) any {
		if r.repl.Primary == nil {
			return nil
		}
		return value(r)
	}}
}

// receiving returns a field that is shown only on a replica during a full sync or a catch-up.
func receiving(name string, value func(*reading) any) field {
	return copying(name, func(r *reading) any {
		if !r.repl.Primary.Syncing {
			return nil
		}
		return value(r)
	})
}

// missing returns a field that is shown only on a replica that has failed to run commands from its primary.
func missing(name string, value func(*reading) any) field {
	return copying(name, func(r *reading) any { return report.Unless(r.History.Missed().Commands == 0, value(r)) })
}

var replicaFields = []field{
	copying("master_host", func(r *reading) any { return r.repl.Primary.Host }),
	copying("master_port", func(r *reading) any { return r.repl.Primary.Port }),
	copying("master_link_status", func(r *reading) any {
		if r.repl.Primary.Up && r.History.Missed().Commands == 0 {
			return "up"
		}
		return "down"
	}),
	copying("master_last_io_seconds_ago", func(r *reading) any { return secondsSince(r, r.repl.Primary.LastIOMs) }),
	copying("master_sync_in_progress", func(r *reading) any { return r.repl.Primary.Syncing }),
	copying("slave_read_repl_offset", func(r *reading) any { return r.repl.Primary.ReadOffset }),
	copying("slave_repl_offset", func(r *reading) any { return r.repl.Primary.Offset }),
	copying("replicas_repl_buffer_size", func(r *reading) any { return r.repl.Primary.BufferBytes }),
	copying("replicas_repl_buffer_peak", func(r *reading) any { return r.repl.Primary.BufferPeak }),
	receiving("master_sync_total_bytes", func(r *reading) any { return r.repl.Primary.SyncTotal }),
	receiving("master_sync_read_bytes", func(r *reading) any { return r.repl.Primary.SyncRead }),
	receiving("master_sync_left_bytes", func(r *reading) any {
		return r.repl.Primary.SyncTotal - r.repl.Primary.SyncRead
	}),
	receiving("master_sync_perc", func(r *reading) any {
		if r.repl.Primary.SyncTotal == 0 {
			return report.Ratio(0)
		}
		return report.Ratio(100 * float64(r.repl.Primary.SyncRead) / float64(r.repl.Primary.SyncTotal))
	}),
	receiving("master_sync_last_io_seconds_ago", func(r *reading) any {
		return secondsSince(r, r.repl.Primary.SyncLastIOMs)
	}),
	receiving("replica_catching_up", func(r *reading) any { return report.Unless(!r.repl.Primary.CatchesUp, 1) }),
	copying("master_link_down_since_seconds", func(r *reading) any {
		if r.repl.Primary.Up {
			return nil
		}
		return secondsSince(r, r.repl.Primary.DownMs)
	}),
	copying("last_successful_sync_duration_ms", func(r *reading) any { return r.repl.Primary.LastSyncMs }),
	copying("replica_keeps_data_seconds", func(r *reading) any {
		if r.repl.Primary.KeepsMs == 0 {
			return nil
		}
		return (r.repl.Primary.KeepsMs + 999) / 1000
	}),
	missing("replica_failed_commands", func(r *reading) any { return r.History.Missed().Commands }),
	missing("replica_first_failed_command", func(r *reading) any { return r.History.Missed().First }),
	copying("replica_copy_needs", func(r *reading) any {
		return report.Unless(r.repl.Primary.Unloadable == "", r.repl.Primary.Unloadable)
	}),
	copying("replica_failed_copies", func(r *reading) any {
		return report.Unless(r.repl.Primary.FailedSyncs < 2, r.repl.Primary.FailedSyncs)
	}),
	copying("slave_priority", func(r *reading) any {
		if r.History.Incomplete() {
			return 0 // Priority 0 keeps sentinels from promoting a replica with incomplete data automatically.
		}
		return r.Config.ReplicaPriority
	}),
	copying("slave_read_only", func(r *reading) any { return r.Config.ReplicaReadOnly }),
	copying("replica_announced", func(r *reading) any { return r.Config.ReplicaAnnounced }),
}

func secondsSince(r *reading, ms clock.Instant) int64 {
	if ms == 0 {
		return -1
	}
	return r.Now().SecondsSince(ms)
}

var followerFields = []field{
	{"connected_slaves", func(r *reading) any { return len(r.Repl.Replicas()) }},
	{"min_slaves_good_slaves", func(r *reading) any {
		return report.Unless(r.Config.MinReplicasToWrite == 0 || r.Config.MinReplicasMaxLag == 0, r.Repl.GoodReplicas())
	}},
}

// strict returns a field that is shown only in strict mode.
func strict(name string, value func(*reading, *engine.StrictStatus) any) field {
	return field{name, func(r *reading) any {
		if r.repl.Strict == nil {
			return nil
		}
		return value(r, r.repl.Strict)
	}}
}

var strictFields = []field{
	strict("min_sync_replicas", func(r *reading, _ *engine.StrictStatus) any { return r.Config.MinSyncReplicas }),
	strict("sync_serve_alone", func(r *reading, _ *engine.StrictStatus) any {
		return report.Unless(!r.Config.SyncServeAlone, true)
	}),
	strict("sync_state", func(_ *reading, s *engine.StrictStatus) any { return s.State }),
	strict("sync_set", func(_ *reading, s *engine.StrictStatus) any { return s.Set }),
	strict("sync_members", func(_ *reading, s *engine.StrictStatus) any { return s.Members }),
	strict("sync_lease_ms", func(_ *reading, s *engine.StrictStatus) any { return s.LeaseMs }),
	strict("sync_committed_offset", func(_ *reading, s *engine.StrictStatus) any { return s.Committed }),
	strict("sync_retained_bytes", func(_ *reading, s *engine.StrictStatus) any { return s.Retained }),
	strict("sync_held_clients", func(r *reading, _ *engine.StrictStatus) any { return barrier.Of(r.Parts).Holding() }),
	strict("sync_throttled_clients", func(r *reading, _ *engine.StrictStatus) any {
		return barrier.Of(r.Parts).Throttled()
	}),
	strict("sync_covered_sessions", func(r *reading, _ *engine.StrictStatus) any { return r.repl.Receipts.Protected }),
	strict("sync_receipt_sessions", func(r *reading, _ *engine.StrictStatus) any { return r.repl.Receipts.Sessions }),
	strict("sync_receipt_bytes", func(r *reading, _ *engine.StrictStatus) any { return r.repl.Receipts.Bytes }),
	strict("sync_recovered_sessions", func(r *reading, _ *engine.StrictStatus) any { return r.repl.Receipts.Recovered }),
	strict("sync_unproven_sessions", func(r *reading, _ *engine.StrictStatus) any { return r.repl.Receipts.Unproven }),
	strict("sync_replaceable", func(_ *reading, s *engine.StrictStatus) any { return s.Covered }),
	strict("sync_illness", func(_ *reading, s *engine.StrictStatus) any {
		return report.Unless(s.Illness == outlook.Well, string(s.Illness))
	}),
	strict("sync_obstacle", func(_ *reading, s *engine.StrictStatus) any {
		return report.Unless(s.Obstacle == "", s.Obstacle)
	}),
}

var historyFields = []field{
	{"replicas_waiting_psync", func(r *reading) any { return r.repl.WaitingPSync }},
	{"master_failover_state", func(r *reading) any { return r.repl.Failover }},
	{syncset.StoppingField, func(r *reading) any { return report.Unless(!r.repl.Stopping, 1) }},
	{"master_replid", func(r *reading) any { return r.History.ID() }},
	{"master_replid2", func(r *reading) any { id, _ := r.History.Second(); return id }},
	{"master_repl_offset", func(r *reading) any { return r.History.Offset() }},
	{"second_repl_offset", func(r *reading) any { _, at := r.History.Second(); return at }},
	{"fencing_epoch", func(r *reading) any { return r.Repl.RoleEpoch() }},
	{"role_epoch", func(r *reading) any { return report.Unless(!r.formerNames, r.Repl.RoleEpoch()) }},
	{"acl_digest", usersDigest},
	{outlook.Field, forecast},
	{"discarded_bytes", func(r *reading) any {
		if r.repl.Discarded == 0 {
			return nil
		}
		return r.repl.Discarded
	}},
	{"repl_backlog_active", func(r *reading) any { return r.History.Active() }},
	{"repl_backlog_size", func(r *reading) any { return r.Config.ReplBacklogSize }},
	{"repl_backlog_first_byte_offset", func(r *reading) any { return r.History.First() }},
	{"repl_backlog_histlen", func(r *reading) any { return r.History.Len() }},
}

// Forecaster is the engine feature that tells sentinels, through INFO, what would go wrong in a failover.
type Forecaster interface {
	Outlook() outlook.Outlook
}

func forecast(r *reading) any {
	if f := engine.Feature[Forecaster](r.Parts); f != nil && r.forSentinel {
		return f.Outlook().String()
	}
	return nil
}

// Users is the part of the replicate-acl feature that INFO needs: a digest of the ACL users.
type Users interface{ UsersDigest() string }

// usersDigest returns the acl_digest field. It is shown only if there is a primary or a replica to compare it with,
// or if the server may serve alone: its archiver learns from the field that the users have changed.
func usersDigest(r *reading) any {
	if r.repl.Primary == nil && len(r.Repl.Replicas()) == 0 && !r.Config.SyncServeAlone {
		return nil
	}
	if users := engine.Feature[Users](r.Parts); users != nil {
		return users.UsersDigest()
	}
	return nil
}

// replication appends the Replication section: the role, the fields of a replica and of strict mode, a line for each
// attached replica, and the state of the replication stream.
func replication(r *reading, b []byte) []byte {
	b = report.Rows(b, roleFields, r)
	b = report.Rows(b, replicaFields, r)
	b = report.Rows(b, strictFields, r)
	b = report.Rows(b, followerFields, r)
	for i, c := range r.Repl.Replicas() {
		b = appendFollower(b, r.Parts, i, c)
	}
	b = report.Rows(b, historyFields, r)
	return appendArchives(b, r)
}

func appendFollower(b []byte, e *engine.Parts, i int, c *session.Client) []byte {
	rep := c.Replica
	lag := int64(0)
	if rep.State == session.ReplicaOnline {
		lag = e.Now().SecondsSince(rep.AckMs)
	}
	kind := "replica"
	switch {
	case rep.RDBChannel:
		kind = "rdb-channel"
	case rep.State == session.ReplicaLoads && rep.RDBClient != 0:
		kind = "main-channel"
	}
	return fmt.Appendf(b, "slave%d:ip=%s,port=%d,state=%s,offset=%d,lag=%d,type=%s\r\n", i, engine.ReplicaAddress(c),
		rep.Port, rep.State, rep.AckOffset, lag, kind)
}
