package server

import (
	"math"
	"net/http"
	"strconv"
	"strings"

	"valkey/configs"
	"valkey/frontend/web"
	"valkey/server/cluster/routing"
	"valkey/server/engine/state"
)

// checks implements the HTTP health checks for load balancers. The methods that take no web.Request need the engine
// lock.
type checks struct {
	s     *Server
	probe *lagProbe
}

// health is the liveness check, which succeeds while the server executes commands. It ignores what a restart would not
// cure, such as a full disk.
func (c *checks) health() web.Verdict {
	e := c.s.engine
	switch _, actions, leftMs := e.Pauses.Info(); {
	case e.Busy():
		return web.Failed("the server is busy with a script, and refuses other commands")
	case actions == "all" && leftMs > web.StallMax.Milliseconds():
		return web.Failed("CLIENT PAUSE holds all commands back")
	}
	return web.Verdict{}
}

// ready passes while the server serves data and can accept another client. The primary and replica checks ignore
// maxclients, because a load balancer that finds a server down may close its existing connections.
func (c *checks) ready() web.Verdict {
	v := c.serving()
	if !c.s.engine.Front.HasRoom(false, c.s.loops.Loops()[0].EmptyLinks()) && v.Status == 0 {
		return web.Failed("the server has reached maxclients")
	}
	return v
}

// serving passes while the server has its data and serves it.
func (c *checks) serving() web.Verdict {
	if v := c.health(); v.Status != 0 {
		return v
	}
	s := c.s
	switch link := s.replica.Link(); {
	case s.shutdown.UntilMs != 0 || s.shutdown.Done:
		return web.Failed("the server is shutting down")
	case !s.loaded || s.engine.States.Any(state.Loading):
		return web.Failed("the server is loading its data")
	case s.engine.States.Any(state.Disk):
		return web.Failed("the server cannot write to its disk, and answers MISCONF")
	case c.clusterDown() && !s.config.ClusterAllowReadsWhenDown:
		return web.Failed(reasonClusterDown)
	case link == nil || link.Up:
		return web.Verdict{}
	case link.DownMs == 0:
		return web.Failed("the replica has not synchronized with its primary yet")
	case !s.config.ReplicaServeStaleData:
		return web.Failed("the link to the primary is down, and replica-serve-stale-data is no")
	}
	return web.Verdict{}
}

const reasonClusterDown = "the cluster is down"

// clusterDown reports whether the server is a node of a cluster that is down. It is false while no slot is assigned,
// since the nodes have to be reachable before their cluster can be created.
func (c *checks) clusterDown() bool {
	v := routing.View(&c.s.engine.Parts)
	return v != nil && !v.OK && len(v.Runs) > 0
}

// primary is the health check that succeeds if this server is a primary that serves data and accepts writes.
func (c *checks) primary() web.Verdict {
	if c.s.replica.On() {
		return web.Failed("this server is a replica")
	}
	if v := c.serving(); v.Status != 0 {
		return v
	}
	switch why := c.s.strict.Unleased(); {
	case why != nil:
		return web.Failed(why.Error())
	case c.s.engine.States.Any(state.FewReplicas):
		return web.Failed("the primary has fewer replicas than min-replicas-to-write")
	case c.clusterDown():
		return web.Failed(reasonClusterDown)
	}
	return web.Verdict{}
}

// replica is the health check that succeeds if this server is a replica that serves data and executes its primary's
// stream.
func (c *checks) replica() web.Verdict {
	link := c.s.replica.Link()
	if link == nil {
		return web.Failed("this server is a primary")
	}
	switch v := c.serving(); {
	case v.Status != 0:
		return v
	case !link.Up:
		return web.Failed("the link to the primary is down")
	case c.s.history.Missed().Commands > 0:
		return web.Failed("commands of the primary have failed on this replica")
	}
	return web.Verdict{}
}

// replicaWithin is the replica check with an optional query parameter, lag=<bytes>, that limits the replication lag.
// Any other parameter is refused, so that a misspelt limit cannot pass.
func (c *checks) replicaWithin(r web.Request) web.Verdict {
	if r.URL.RawQuery == "" {
		return r.Judge(c.replica)
	}
	query := r.URL.Query()
	limit, valid := configs.ParseMemory(query.Get("lag"))
	hasNumber := strings.ContainsAny(query.Get("lag"), "0123456789") // ParseMemory accepts a value without digits, as 0.
	if !valid || !hasNumber || len(query) > 1 {
		return web.Verdict{Status: http.StatusBadRequest, Reason: "the only parameter is lag=<bytes>, as in lag=10mb"}
	}
	if v := r.Judge(c.replica); v.Status != 0 {
		return v
	}
	lag, err := c.probe.measure(r, c.s)
	switch {
	case err != nil:
		v := web.Failed("the lag is unknown, as the primary has not told its offset")
		v.Detail = err.Error()
		return v
	case lag > int64(min(limit, math.MaxInt64)):
		return web.Failed("the replica is " + strconv.FormatInt(lag, 10) + " bytes behind its primary")
	}
	return web.Verdict{}
}
