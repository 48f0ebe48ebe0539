package replica

import (
	"errors"

	"valkey/server/repl"
)

var errJunction = errors.New("the primary resumes at a point to which this replica cannot rewind")

// rewind drops the end of this server's history, which the primary lacks and which has changed no data. junction is the
// text of a repl.Junction. This server's replicas are disconnected, and rewind in turn.
func (f *primaryLink) rewind(junction string) error {
	r := f.r
	j, ok := repl.ParseJunction(junction)
	if !ok || !f.core.Resumes() || j.DB >= r.Engine.Store.Databases() {
		return errJunction
	}
	dropped := r.history.Offset() - j.End
	r.DropReplicas()
	if !r.history.Rewind(j) {
		return errJunction
	}
	f.idle = r.history.StrictIdle()
	r.Log.Info().Int64("bytes", dropped).Int64("offset", j.End).
		Msg("Rewinding the stream to where the primary's history parts from it, since the rest has changed no data")
	return nil
}
