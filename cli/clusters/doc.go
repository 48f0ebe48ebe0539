// Package clusters is valkey-cli --cluster: it creates, checks and repairs clusters, and moves slots between their
// nodes. It queries every node, since the nodes' views may differ. Its messages match those of Valkey's cluster
// manager, because scripts look for them.
//
// Start reading at Run (run.go), then load (node.go). The computations that need no server are in plan.go.
package clusters
