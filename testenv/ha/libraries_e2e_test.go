//go:build e2e

package ha_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/valkey-io/valkey-go"

	"valkey/testenv"
	"valkey/testenv/ha"
	"valkey/testenv/traffic"
)

const (
	user, password = "app", "s3cret"
	// callMax is how long one call of a library may take, including its internal retries.
	callMax = 2 * time.Second
)

// library is a client library that finds the primary through the sentinels. Its connections carry its name.
type library struct {
	name   string
	append func(key, value string) error
	// length returns the length of key's value, as read from a replica.
	length func(key string) (int64, error)
	// anywhere says that the function length may read from the primary as well as from a replica.
	anywhere bool
	// lonely says that the library listens to only one sentinel. If that sentinel dies together with the primary, the
	// library may take up to a minute to ask another.
	lonely bool
}

// libraries connects every available client library to the fleet.
func libraries(t *testing.T, f *ha.Fleet) []library {
	return slices.Concat(goRedis(t, f), valkeyGo(t, f), redisPy(t, f))
}

// url returns the URL that the Go libraries take: the sentinels, the primary's name, and the login for both.
func url(f *ha.Fleet) string {
	addrs := f.SentinelAddrs()
	return fmt.Sprintf("redis://%[1]s:%[2]s@%[4]s?username=%[1]s&password=%[2]s&master_name=%[3]s&addr=%[5]s&addr=%[6]s",
		user, password, ha.Name, addrs[0], addrs[1], addrs[2])
}

// goRedis returns three go-redis setups: the failover client, paired with a second client that reads from replicas, and
// the cluster client in each of its two modes of reading from replicas.
func goRedis(t *testing.T, f *ha.Fleet) []library {
	t.Helper()
	logging.Disable() // Otherwise go-redis logs every failed dial.
	options := func(more string) *redis.FailoverOptions {
		o, err := redis.ParseFailoverURL(url(f) + more)
		if err != nil {
			t.Fatal(err)
		}
		return o
	}
	one := func(name string, write, read redis.UniversalClient) library {
		t.Cleanup(func() { _ = errors.Join(write.Close(), read.Close()) })
		return library{
			name: name,
			append: func(key, value string) error {
				ctx, cancel := context.WithTimeout(t.Context(), callMax)
				defer cancel()
				return write.Append(ctx, key, value).Err()
			},
			length: func(key string) (int64, error) {
				ctx, cancel := context.WithTimeout(t.Context(), callMax)
				defer cancel()
				return read.StrLen(ctx, key).Result()
			},
		}
	}
	plain := one("go-redis", redis.NewFailoverClient(options("&client_name=go-redis")),
		redis.NewFailoverClient(options("&client_name=go-redis&replica_only=true")))
	c := redis.NewFailoverClusterClient(options("&client_name=go-redis-cluster&replica_only=true"))
	cluster := one("go-redis-cluster", c, c)
	c = redis.NewFailoverClusterClient(options("&client_name=go-redis-nearest&route_by_latency=true"))
	nearest := one("go-redis-nearest", c, c)
	cluster.lonely = true
	nearest.lonely = true
	nearest.anywhere = true
	return []library{plain, cluster, nearest}
}

// valkeyGo returns a valkey-go client. It checks ROLE after each change of primary, and learns of changes only from the
// sentinels' messages.
func valkeyGo(t *testing.T, f *ha.Fleet) []library {
	t.Helper()
	// The client-side cache is off here; TestCachedReads covers it.
	o, err := valkey.ParseURL(url(f) + "&master_set=" + ha.Name + "&client_name=valkey-go&client_cache=0")
	if err != nil {
		t.Fatal(err)
	}
	o.Sentinel.Username, o.Sentinel.Password = user, password
	o.SendToReplicas = func(cmd valkey.Completed) bool { return cmd.IsReadOnly() }
	c, err := valkey.NewClient(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	do := func(cmd valkey.Completed) (int64, error) {
		ctx, cancel := context.WithTimeout(t.Context(), callMax)
		defer cancel()
		return c.Do(ctx, cmd).AsInt64()
	}
	return []library{{
		name: "valkey-go",
		append: func(key, value string) error {
			_, err := do(c.B().Append().Key(key).Value(value).Build())
			return err
		},
		length: func(key string) (int64, error) { return do(c.B().Strlen().Key(key).Build()) },
	}}
}

// redisPy returns a client on redis-py, where that is installed. Its writer must have stopped before it reads.
func redisPy(t *testing.T, f *ha.Fleet) []library {
	args := append([]string{"testdata/redispy.py", ha.Name, user, password}, f.SentinelAddrs()...)
	python, err := traffic.StartRedisPy((*exec.Cmd).Start, args...)
	if errors.Is(err, traffic.ErrNoRedisPy) {
		t.Run("redis-py", func(t *testing.T) { t.Skip("SKIPPED: ", err) })
		return nil
	}
	noError(t, err)
	t.Cleanup(python.Close)
	return []library{{
		name: "redis-py",
		append: func(key, value string) error {
			_, err := python.Do([]any{"APPEND", key, value})
			return err
		},
		length: func(key string) (int64, error) {
			reply, err := python.Do([]any{"STRLEN", key})
			if err != nil {
				return 0, err
			}
			return reply.(json.Number).Int64()
		},
	}}
}

// readsFrom reports whether server n has a connection named name whose last command was STRLEN.
func readsFrom(n *ha.Node, name string) bool {
	v, err := ha.Ask(n, testenv.Patience, "CLIENT", "LIST")
	if err != nil {
		return false
	}
	for line := range strings.Lines(fmt.Sprint(v)) {
		words := strings.Fields(line)
		if slices.Contains(words, "name="+name) && slices.Contains(words, "cmd=strlen") {
			return true
		}
	}
	return false
}
