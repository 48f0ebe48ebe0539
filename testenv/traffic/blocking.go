package traffic

import (
	"context"
	"strconv"
	"time"

	"valkey/testenv"
)

// blockSeconds is how long each pipeline of a blocking counter waits.
const blockSeconds = "0.05"

// BlockingCounter increments a counter in pipelines that block half-way, so that any fault catches one half run. It
// uses no library, which could hide a closed connection, and repeats nothing. limit is for each dial and each reply.
func (a *Application) BlockingCounter(
	name string, dial func(time.Duration) (*testenv.Client, error), limit time.Duration,
) {
	account, key := a.Open(name), newKey()
	a.Repeat(account, 0, func(ctx context.Context) error {
		conn, err := dial(limit)
		if err != nil {
			return err
		}
		defer conn.Close()
		for ctx.Err() == nil {
			account.Begin()
			replies, err := Exchange(conn, limit, []any{"INCRBY", key, 0}, []any{"INCR", key},
				[]any{"BLPOP", key + ":empty", blockSeconds}, []any{"GET", key})
			if err != nil {
				return err
			}
			countBetween(account, replies[0], replies[1], replies[3])
		}
		return nil
	})
}

// countBetween records an increment's result, and holds the reads before and after it to that.
func countBetween(account *Account, before, result, after any) {
	count, _ := result.(int64)
	account.Counted(int(count))
	if before != count-1 || after != strconv.FormatInt(count, 10) {
		account.Missed()
	}
}
