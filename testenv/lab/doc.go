// Package lab has the machines of every harness, and the faults that strike them. It knows nothing of what the programs
// are to each other.
//
// A [Host] is a machine: a bare network namespace on a [Bridge], which runs any number of [Service] values, a container
// of a [Lab], or another's container after [Attach]. process.go has the faults of processes, disk.go those of disks,
// and filter.go, flow.go and delay.go those of the network.
//
// Nothing is pulled: a Lab's image is built from scratch. Packet filters are set only inside the hosts' network
// namespaces, and connections start there too, so that a client suffers the partitions of its host.
package lab
