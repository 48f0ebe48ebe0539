package traffic

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/redis/go-redis/v9"
)

// LargeValues stores values of a size under new keys, so that the data grows until there are keysMax. Each call first
// reads the last acknowledged value back.
func (a *Application) LargeValues(name string, client redis.UniversalClient, valueBytes, keysMax int) {
	account, prefix := a.Open(name, client), newKey()
	keyOf := func(n int) string { return fmt.Sprint(prefix, ":", n%keysMax) }
	random := rand.NewChaCha8([32]byte{}) // Random bytes keep their size in compressed dumps.
	newValue := func() []byte {
		value := make([]byte, valueBytes)
		_, _ = random.Read(value) // It never fails.
		return value
	}
	// A failed write is sent again with the same value, since it may still run at any later time.
	var unread []byte
	stored, next := 0, newValue()
	a.Repeat(account, a.Pace, func(ctx context.Context) error {
		call := account.Begin()
		if unread != nil {
			found, err := client.Get(ctx, keyOf(stored)).Bytes()
			if err != nil && !errors.Is(err, redis.Nil) {
				return err
			}
			if !bytes.Equal(found, unread) {
				account.Missed()
			}
			unread = nil
		}
		if err := client.Set(ctx, keyOf(stored+1), next, 0).Err(); err != nil {
			return err
		}
		stored++
		unread, next = next, newValue()
		account.Received(call)
		return nil
	})
}
