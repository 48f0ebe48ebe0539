package runbooks

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"valkey/testenv"
	"valkey/testenv/ha"
)

// The application has strings in two databases, hashes under a search index, streams with a group, and a function.
// Each needs other rights when its slot moves.
const (
	otherDatabase = 3
	keysOfAKind   = 20
	library       = "#!lua name=app\nserver.register_function('put', " +
		"function(keys, args) return server.call('SET', keys[1], args[1]) end)"
)

var databases = []int{0, otherDatabase}

type key struct {
	database int
	name     string
}

func (k key) kind() string {
	kind, _, _ := strings.Cut(k.name, ":")
	return kind
}

// model holds the value of each key: a string, a hash's field, or the field of a stream's last entry.
type model map[key]string

// revert gives the chosen keys the state that they have in an earlier model.
func (m model) revert(earlier model, chosen func(key) bool) {
	maps.DeleteFunc(m, func(k key, _ string) bool { return chosen(k) })
	for k, value := range earlier {
		if chosen(k) {
			m[k] = value
		}
	}
}

// application is a user of go-redis that knows what the site should hold.
type application struct {
	site  *site
	model model
	round int
}

func (a *application) snapshot() model { return maps.Clone(a.model) }

func (a *application) connect(database int) redis.UniversalClient {
	s := a.site
	if !s.sharded() {
		options := (&ha.Fleet{Shard: firstShard}).FailoverOptions()
		options.SentinelAddrs, options.DB = addrs(s.sentinels()), database
		options.Password, options.SentinelPassword = s.password, s.sentinelPassword
		options.Dialer, options.DialerRetries = s.dial, 1
		return redis.NewFailoverClient(options)
	}
	return redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: addrs(s.servers()), Password: s.password, Dialer: s.dial, DialerRetries: 1,
		NewClient: func(options *redis.Options) *redis.Client {
			options.DB = database
			return redis.NewClient(options)
		},
	})
}

// use repeats a job with new clients until it succeeds.
func (a *application) use(what string, database int, job func(context.Context, redis.UniversalClient) error) {
	a.site.t.Helper()
	a.site.await("the application "+what, func() error {
		client := a.connect(database)
		defer client.Close()
		return job(a.site.t.Context(), client)
	})
}

// deploy creates the first data, while the site has one shard.
func (a *application) deploy() {
	send := func(want string, words ...any) { a.site.awaitReply(a.site.primary(firstShard), want, words...) }
	send("app", "FUNCTION", "LOAD", "REPLACE", library)
	send("OK", "FT.CREATE", "products", "PREFIX", 1, "product:", "SCHEMA", "value", "NUMERIC")
	a.work()
	for _, name := range []string{"events:1", "events:2", "events:3", "events:4"} {
		send("OK", "XGROUP", "CREATE", name, "workers", 0)
		send(name, "XREADGROUP", "GROUP", "workers", "one", "STREAMS", name, ">")
	}
}

// work writes keys of every kind. Each round overwrites some, adds some, and leaves some alone.
func (a *application) work() {
	a.site.t.Helper()
	first := a.round * keysOfAKind / 2
	a.round++
	value := fmt.Sprint(a.round)
	for database, kinds := range map[int][]string{0: {"session", "product", "events"}, otherDatabase: {"report"}} {
		a.use("writes", database, func(ctx context.Context, client redis.UniversalClient) error {
			batch := client.Pipeline()
			for _, kind := range kinds {
				for i := range keysOfAKind {
					k := key{database, fmt.Sprint(kind, ":", first+i)}
					a.model[k] = value
					write(ctx, batch, k, value)
				}
			}
			_, err := batch.Exec(ctx)
			return err
		})
	}
}

func write(ctx context.Context, batch redis.Pipeliner, k key, value string) {
	switch k.kind() {
	case "product":
		batch.HSet(ctx, k.name, "value", value)
	case "events":
		batch.XAdd(ctx, &redis.XAddArgs{Stream: k.name, Values: []string{"value", value}})
	default:
		batch.FCall(ctx, "put", []string{k.name}, value)
	}
}

// read returns a key's value, or nothing if the key is missing.
func read(ctx context.Context, client redis.UniversalClient, k key) (value string, err error) {
	switch k.kind() {
	case "product":
		value, err = client.HGet(ctx, k.name, "value").Result()
	case "events":
		var last []redis.XMessage
		if last, err = client.XRevRangeN(ctx, k.name, "+", "-", 1).Result(); len(last) == 1 {
			value = fmt.Sprint(last[0].Values["value"])
		}
	default:
		value, err = client.Get(ctx, k.name).Result()
	}
	if errors.Is(err, redis.Nil) {
		return "", nil
	}
	return value, err
}

// listKeys asks every primary for its keys, so that those which should be gone are read too.
func (a *application) listKeys(ctx context.Context, database int) (names []string, err error) {
	for _, primary := range a.site.primaries() {
		client := a.site.connect(primary)
		batch := client.Pipeline()
		batch.Select(ctx, database)
		own := batch.Keys(ctx, "*")
		_, failure := batch.Exec(ctx)
		err = errors.Join(err, failure, client.Close())
		names = append(names, own.Val()...)
	}
	return names, err
}

// differences reads every key that the model has in a database, and the named ones.
func (m model) differences(
	ctx context.Context, client redis.UniversalClient, database int, names ...string,
) ([]string, error) {
	for k := range m {
		if k.database == database {
			names = append(names, k.name)
		}
	}
	slices.Sort(names)
	var differences []string
	for _, name := range slices.Compact(names) {
		k := key{database, name}
		value, err := read(ctx, client, k)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if want, known := m[k]; !known || value != want {
			differences = append(differences, fmt.Sprintf("%s is %q, not %q", name, value, want))
		}
	}
	return differences, nil
}

// check compares the site with the model. It tries again after an error, but never after a wrong value.
func (a *application) check(when string) {
	t := a.site.t
	t.Helper()
	for _, database := range databases {
		a.use("reads "+when, database, func(ctx context.Context, client redis.UniversalClient) error {
			present, err := a.listKeys(ctx, database)
			if err != nil {
				return err
			}
			differences, err := a.model.differences(ctx, client, database, present...)
			if len(differences) > 0 {
				testenv.Lost(t, "%s, %d keys differ: %.400s", when, len(differences), strings.Join(differences, "; "))
				t.FailNow()
			}
			return err
		})
	}
	products := 0
	for k := range a.model {
		if k.kind() == "product" {
			products++
		}
	}
	for _, primary := range a.site.primaries() {
		a.site.awaitReply(primary, fmt.Sprintf("[%d]", products), "FT.SEARCH", "products", "@value:[0 inf]", "LIMIT", 0, 0)
	}
}
