package persistence

import (
	"errors"
	"time"

	"valkey/frontend/command"
	"valkey/frontend/resp"
	"valkey/server/engine"
	"valkey/server/setaside"
)

// History is the part of the server that keeps earlier states of the data.
type History interface {
	// ForecastRestore returns a function that works out up to which time a restore would cost history, or zero if none.
	// bytes is the size of the dump if whole is set, and otherwise of the writes. The function needs no engine lock.
	ForecastRestore(whole bool, bytes int64) func() (time.Time, error)
}

// forecastBytesMax keeps the sums of a forecast from overflowing.
const forecastBytesMax = 1 << 56

var setAsideForecast = engine.Command{
	Spec: command.Spec{
		Name: "forecast", Group: command.GroupServer, Since: "9.1.0",
		Complexity: "O(N) for N items",
		Summary:    "Estimates how much history a restore would cost.",
		Arity:      4,
		Flags:      setAsideFlags,
		Args: []command.Arg{
			command.OneOf("kind", command.Token("dump", "DUMP"), command.Token("writes", "WRITES")), command.Int("bytes"),
		},
		Tips: []string{"nondeterministic_output"},
	},
	Run: func(c *engine.Call) error {
		whole := command.IsToken(c.Argv[2], "DUMP")
		history := engine.Feature[History](c.Server)
		bytes, err := c.Int(3)
		switch {
		case !whole && !command.IsToken(c.Argv[2], "WRITES"):
			return engine.ErrSyntax
		case err != nil:
			return err
		case bytes < 0:
			return errSetAside(errors.New("the size is negative"))
		case history == nil:
			return errSetAside(setaside.ErrNoItem)
		}
		forecast := history.ForecastRestore(whole, min(bytes, forecastBytesMax))
		return onDisk(c, func(setaside.Folder) (func(*resp.Writer), error) {
			until, err := forecast()
			return func(w *resp.Writer) { w.Int(max(until.Unix(), 0)) }, err
		})
	},
}
