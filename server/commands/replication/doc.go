// Package replication holds the commands that set up and control replication, and those that wait for it: PSYNC and its
// handshake, ROLE, WAIT and FAILOVER. The server's shell does the actual work, behind engine.Topology and
// engine.Replicas.
package replication
