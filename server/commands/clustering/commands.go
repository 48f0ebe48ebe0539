// Package clustering holds the commands of cluster mode. Commands that show the slot layout and its keys read the
// engine's topology.View; the others pass a topology.Order to the cluster bus. Routing commands by slot is done in the
// engine, not here.
//
// Start reading at cluster.go.
package clustering

import "valkey/server/engine"

// Commands lists the commands of this package.
var Commands = []engine.Command{Asking, Cluster, ClusterScan, ReadOnly, ReadWrite, SlotMap}
