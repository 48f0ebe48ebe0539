package report

import "valkey/protocol/outlook"

// Clients is the section about connections.
func (r *Reading) Clients() Section {
	return Section{Name: "clients", Title: "Clients", Rows: func(b []byte) []byte {
		if !r.isSummary {
			r.clients = takeCensus(r.Front)
		}
		return Rows(b, clientFields, r)
	}}
}

var clientFields = []Field[*Reading]{
	{"connected_clients", func(r *Reading) any { return r.Front.Clients.Len() - r.Extra.Replicas }},
	{"connected_priority_clients", func(r *Reading) any { return r.Front.Clients.PriorityLen() }},
	{"absent_clients", func(r *Reading) any { return r.Front.AbsentClients() }},
	{"cluster_connections", func(r *Reading) any { return r.Extra.ClusterLinks }},
	{"maxclients", func(r *Reading) any { return r.Config.Maxclients }},
	{"client_recent_max_input_buffer", counted(func(n *census) int { return n.inputMax })},
	{"client_recent_max_output_buffer", counted(func(n *census) int { return n.outputMax })},
	{"blocked_clients", func(r *Reading) any { return r.Extra.Blocked }},
	{"tracking_clients", counted(func(n *census) int { return n.tracking })},
	{"pubsub_clients", counted(func(n *census) int { return n.pubsub })},
	{"watching_clients", counted(func(n *census) int { return n.watching })},
	{"clients_in_timeout_table", func(r *Reading) any { return r.Extra.Deadlines }},
	{"total_watched_keys", counted(func(n *census) int { return n.watchedKeys })},
	{"total_blocking_keys", func(r *Reading) any { return r.Extra.BlockingKeys }},
	{"total_blocking_keys_on_nokey", func(r *Reading) any { return r.Extra.KeysOnGone }},
	{"paused_reason", func(r *Reading) any { return r.Extra.PausedReason }},
	{"paused_actions", func(r *Reading) any { return r.Extra.PausedActions }},
	{"paused_timeout_milliseconds", func(r *Reading) any { return r.Extra.PausedMs }},
	{outlook.StrandedField, func(r *Reading) any {
		list := r.Front.Stranded.List(int64(r.Front.Now()))
		return Unless(list == "", list)
	}},
}

// counted returns the Value function for an INFO field that requires a pass over all clients. The constant-time report,
// [Summary], omits such fields.
func counted(value func(*census) int) func(*Reading) any {
	return func(r *Reading) any { return Unless(r.isSummary, value(&r.clients)) }
}
