// Package frontsim holds the front port to its contract (docs/reference/front-port-contract.md). A seed decides a
// world, its clients and its faults, and runs in virtual time on one goroutine. No fault has a scenario of its own.
//
//	go test ./testenv/frontsim -run TestSeeds -v -seeds 1000 -all    a line for each violation
//	go test ./testenv/frontsim -run TestSeeds -seeds 1 -seed 53      the story of one
//
// One seed in seven has clusters, and front ports with --cluster. With -clusters 1, or CLUSTERS=1 for make, all do.
//
// # What is real
//
// Each port of a front port runs core.Pool, discovery.Tracker and paths.Table, and the first port of a cluster also
// discovery.Shards. The sentinels' list comes from shardlist.Ports. Each server runs the packages mux, keep, receipts
// and absence. The code around them is a thin copy of the product's, and must follow it:
//
//	port.go, wire.go, shell.go, dial.go   the event loop of package frontport, with one thread
//	lobby.go, follower.go, prober.go      its dispatcher, follower and prober
//	service.go, followshard.go            its ports for a cluster's shards
//	serverlink.go, stream.go              the links of package netloop
//	server.go, session.go, arrival.go     a strict server's kept sessions
//	greeting.go, room.go                  its handshakes, maxclients and maxmemory
//
// # What is modelled
//
// TCP (tcp.go) has send queues, repeats its oldest packet with a doubling pause, delivers after a close, and resets. It
// has no receive window and no selective acknowledgement. A fleet (fleet.go, sentinel.go) has three machines, each
// with a server of every shard. A shard (shard.go) replicates a write in the moment in which it runs, and suffers one
// fault at a time. Package sim has the real sentinels and replication. Clients (client.go, connection.go) time out,
// leave and go to their next front port. faults.go draws from networkfaults.go, processfaults.go, sentinelfaults.go and
// fleetchanges.go. Meanwhile reshaping.go adds and removes shards, and layout.go records which port each has.
//
// Front ports without kept sessions, servers of other releases, busy servers and drains are left out. So are a
// cluster's slots: a client stays with one port, and any shard runs its requests. Every port can be opened, and /ready
// is asked of each port by itself.
//
// # The checkers
//
// Each clause has a file: once.go, late.go, trapped.go, absent.go, bounded.go, options.go and ready.go. They look at
// machines, packets, sockets and runs, which standing.go sums up for each port, and never at the product's metrics or
// words. Each also finds a remedy that goes too far, such as a client that is closed without need. A run counts the
// situations in verdict.go, and fails if one never occurs.
//
// In a cluster they judge each port by its own shard, and three more join them:
//
//	apart.go       a write to a healthy shard takes a few round trips, whatever happens to the others
//	portlists.go   each link has the list of ports before a request runs on it, and soon after a change
//	places.go      a shard keeps its port, and each port leads to the primary of its own shard, and to no other
//
// They read the contract like this:
//
//   - A front port that is stalled sees nothing. That time counts towards neither an outage nor the wait.
//   - An outage that ends before a request's first packet is due has not held that request up.
//   - A client that has sent and closed is judged by the part of an outage that follows its request.
//   - A path is healthy, and a front port has no trouble, once nothing has been wrong for ten seconds.
//   - A session may be closed if a request has been outstanding in two crashes, or if its server has refused it.
//   - Only a client that waits for a reply or a message can be trapped. Its wait may take a second longer.
//   - A client waits an outage out as on a TCP connection of its own. It has only the wait of a new client if no server
//     has its request, and that connection would have ended: by a reset, a failover, or for being absent.
//   - A session is absent after two seconds of silence at the latest.
//   - Links that a change of certificates has left behind are no cost of the network.
//   - A running front port may follow its options to another fleet while none of its own sentinels is in reach.
//   - /ready must fail by the end of the wait, when the first new client is turned away. That wait begins
//     anew when a port goes to another shard.
//   - When a port goes to another shard, a session may be closed if that shard cannot prove which requests have run.
//   - The port of a removed shard may close all clients after any trouble, and must once its servers have stopped.
//   - A port that reaches no current sentinel is judged by the shard that it was last told of.
package frontsim
