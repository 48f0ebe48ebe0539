package benchmark

import (
	"fmt"
	"slices"
	"strings"

	"valkey/cli/client"
	"valkey/cli/options"
)

// test is a built-in benchmark. The built-in tests run when the command line gives no command.
type test struct {
	// names are the values of -t that select the test.
	names []string
	title string
	args  []string
}

// inlinePing is the title of the only test that uses the inline protocol instead of a RESP array.
const inlinePing = "PING_INLINE"

// all returns the built-in tests. Their order matters, since some read what earlier ones have written.
func all(set *settings) []test {
	data, tag := payload(set.dataBytes), ""
	if set.cluster {
		tag = ":" + tagPlace
	}
	one := func(name string, args ...string) test { return test{[]string{name}, strings.ToUpper(name), args} }
	score := "0"
	if set.random {
		score = "__rand_int__"
	}
	list := []test{
		{[]string{"ping_inline", "ping"}, inlinePing, nil},
		{[]string{"ping_mbulk", "ping"}, "PING_MBULK", []string{"PING"}},
		one("set", "SET", "key"+tag+":__rand_int__", data),
		one("get", "GET", "key"+tag+":__rand_int__"),
		one("incr", "INCR", "counter"+tag+":__rand_int__"),
		one("lpush", "LPUSH", "mylist"+tag, data),
		one("rpush", "RPUSH", "mylist"+tag, data),
		one("lpop", "LPOP", "mylist"+tag),
		one("rpop", "RPOP", "mylist"+tag),
		one("sadd", "SADD", "myset"+tag, "element:__rand_int__"),
		one("hset", "HSET", "myhash"+tag, "element:__rand_int__", data),
		one("spop", "SPOP", "myset"+tag),
		one("zadd", "ZADD", "myzset"+tag, score, "element:__rand_1st__"),
		one("zpopmin", "ZPOPMIN", "myzset"+tag),
	}
	fill := test{[]string{"lrange"}, "LPUSH (needed to benchmark LRANGE)", []string{"LPUSH", "mylist" + tag, data}}
	var ranges []test
	for _, n := range []int{100, 300, 500, 600} {
		name := fmt.Sprintf("lrange_%d", n)
		fill.names = append(fill.names, name)
		ranges = append(ranges, test{[]string{"lrange", name}, fmt.Sprintf("LRANGE_%d (first %[1]d elements)", n),
			[]string{"LRANGE", "mylist" + tag, "0", fmt.Sprint(n - 1)}})
	}
	key := []string{"key" + tag + ":__rand_int__"}
	list = append(append(list, fill), ranges...)
	return append(list,
		test{[]string{"mset"}, "MSET (10 keys)", append([]string{"MSET"}, slices.Repeat(append(key, data), 10)...)},
		test{[]string{"mget"}, "MGET (10 keys)", append([]string{"MGET"}, slices.Repeat(key, 10)...)},
		one("xadd", "XADD", "mystream"+tag, "*", "myfield", data),
		test{[]string{"function_load"}, "FUNCTION LOAD", []string{"FUNCTION", "LOAD", "REPLACE", library(set.functions)}},
		one("fcall", append([]string{"FCALL", "foo1", fmt.Sprint(set.fcallKeys)}, fcallKeys(set.fcallKeys, tag)...)...),
	)
}

func fcallKeys(n int, tag string) []string {
	keys := make([]string, max(n, 0))
	for i := range keys {
		keys[i] = fmt.Sprintf("key%d%s", i+1, tag)
	}
	return keys
}

// library returns the Lua source of a function library with the given number of trivial functions.
func library(functions int) string {
	var b strings.Builder
	b.WriteString("#!lua name=benchlib\n")
	for i := range functions {
		fmt.Fprintf(&b, "local function foo%d(keys, args)\nreturn keys[1]\nend\n", i+1)
		fmt.Fprintf(&b, "server.register_function('foo%d', foo%[1]d)\n", i+1)
	}
	return b.String()
}

// chosen reports whether -t selects the test. Without -t, every test is selected.
func (t *test) chosen(set *settings) bool {
	return set.tests == "" ||
		slices.ContainsFunc(t.names, func(n string) bool { return strings.Contains(set.tests, ","+n+",") })
}

// prepare loads, on each primary, the function that the fcall test calls. For other tests it does nothing.
func (t *test) prepare(servers []*server) error {
	if t.title != "FCALL" {
		return nil
	}
	for _, s := range servers {
		if s.replica {
			continue
		}
		conn, err := client.Dial(&s.target)
		if err != nil {
			return err
		}
		defer conn.Close()
		if err := conn.Greet(&s.target); err != nil {
			return err
		}
		v, err := conn.Do("FUNCTION", "LOAD", "REPLACE", library(1))
		if err != nil {
			return err
		}
		if v.IsError() {
			return options.Message("Error from server: " + v.Str)
		}
	}
	return nil
}
