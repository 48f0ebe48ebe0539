package sessions

import "valkey/frontend/session"

// obstacle says why a session could not continue on another server. If this one is lost, the front port logs it.
type obstacle string

const (
	noObstacle obstacle = ""

	obstacleMonitor obstacle = "it runs MONITOR"
	obstacleReplica obstacle = "it has become a replica"
	obstaclePinned  obstacle = "it uses SCRIPT DEBUG, a module's login, or REDIRECT to a connection that is not kept"
	obstacleEarly   obstacle = "it has not had a recovery point there yet"
	obstacleClosing obstacle = "it was being closed"
	obstacleBlocked obstacle = "it waits in a command that cannot be repeated, such as MIGRATE or a module's"
	obstacleRequest obstacle = "its open transaction or blocked command is more than it can carry"
	obstacleSize    obstacle = "its subscriptions and settings are more than it can carry"
	obstacleLogin   obstacle = "it keeps changing many subscriptions, of which its present user may not have some"

	obstacleMessages obstacle = "a pause of writes has kept a keyspace event or a module's message from the replicas"
)

// lastingObstacle returns what ties a session to this server, whatever it is doing at the moment.
func lastingObstacle(cl *session.Client) obstacle {
	switch {
	case cl.IsMonitor:
		return obstacleMonitor
	case cl.Replica != nil:
		return obstacleReplica
	case cl.Kept.Pinned:
		return obstaclePinned
	}
	return noObstacle
}
