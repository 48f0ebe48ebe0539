// Package sentinels asks sentinels where the primary is, and shows what they know: who is what, how they agree, and
// what they have decided. Those of Valkey are asked the same way; they know less.
package sentinels

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"valkey/cli/client"
	"valkey/cli/options"
	"valkey/cli/reply"
	"valkey/frontend/resp"
)

// askMax bounds how long one sentinel is waited for: there are others.
const askMax = 2 * time.Second

// Group is the sentinels that are asked.
type Group struct {
	addrs  []client.Target
	name   string // of the primary, "" takes the only one
	server client.Target
}

var errAddress = errors.New("--sentinel takes host:port, or several separated by commas")

// New reads a list of addresses, host:port,host:port. The sentinels are spoken to with the TLS settings of server,
// and with its password if they want one.
func New(list, primary string, server client.Target) (*Group, error) {
	g := &Group{name: primary, server: server}
	for addr := range strings.SplitSeq(list, ",") {
		colon := strings.LastIndexByte(addr, ':')
		if colon < 1 {
			return nil, errAddress
		}
		t := server
		t.Socket, t.DB = "", 0
		t.Host, t.Port = strings.Trim(addr[:colon], "[]"), options.Atoi(addr[colon+1:])
		if t.Port == 0 {
			return nil, errAddress
		}
		if t.Timeout == 0 {
			t.Timeout = askMax
		}
		g.addrs = append(g.addrs, t)
	}
	return g, nil
}

// dial connects to a sentinel, and logs in if it wants that.
func dial(t *client.Target) (*client.Conn, error) {
	conn, err := client.Dial(t)
	if err != nil {
		return nil, err
	}
	if err := conn.SetDeadline(time.Now().Add(askMax)); err != nil {
		return nil, err
	}
	v, err := conn.Do("PING")
	if err == nil && v.IsError() && strings.HasPrefix(v.Str, "NOAUTH") {
		err = conn.Greet(t)
	}
	if err != nil {
		_ = conn.Close() // of no use
		return nil, err
	}
	return conn, nil
}

// first has one sentinel after the other try something, until one can.
func (g *Group) first(try func(*client.Conn) error) error {
	var last error
	for i := range g.addrs {
		t := &g.addrs[i]
		conn, err := dial(t)
		if err == nil {
			err = try(conn)
			_ = conn.Close() // nothing is on the way
		}
		if err == nil {
			return nil
		}
		last = fmt.Errorf("sentinel %s: %s", t.Address(), client.Explain(err))
	}
	return last
}

// Primary says where the primary is now.
func (g *Group) Primary() (host string, port int, err error) {
	err = g.first(func(conn *client.Conn) error {
		name := g.name
		if name == "" {
			primaries, err := ownView(conn, "MASTERS")
			if err != nil {
				return err
			}
			if len(primaries) != 1 {
				return fmt.Errorf("there are %d primaries: choose with --primary-name %s", len(primaries),
					names(primaries))
			}
			name = primaries[0]["name"]
		}
		v, err := conn.Do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)
		if err != nil {
			return err
		}
		if v.IsError() {
			return errors.New(word(v))
		}
		if len(v.Elems) != 2 {
			return fmt.Errorf("no primary is called %q", name)
		}
		host, port = v.Elems[0].Str, options.Atoi(v.Elems[1].Str)
		return nil
	})
	return host, port, err
}

func names(primaries []row) string {
	all := make([]string, len(primaries))
	for i, p := range primaries {
		all[i] = p["name"]
	}
	return strings.Join(all, "|")
}

// row is one entry of what SENTINEL lists, by field.
type row map[string]string

// table asks for a list.
func table(conn *client.Conn, args ...string) ([]row, error) {
	v, err := conn.Do(append([]string{"SENTINEL"}, args...)...)
	if err != nil {
		return nil, err
	}
	if v.IsError() {
		return nil, errors.New(v.Str)
	}
	return rows(v), nil
}

// ownView asks for a list of instances. Without its majority, a sentinel with consistent-reads gives it only as LOCAL.
func ownView(conn *client.Conn, args ...string) ([]row, error) {
	list, err := table(conn, args...)
	if err != nil && strings.HasPrefix(err.Error(), "NOQUORUM") {
		return table(conn, append([]string{"LOCAL"}, args...)...)
	}
	return list, err
}

func rows(v resp.Value) []row {
	list := make([]row, len(v.Elems))
	for i, e := range v.Elems {
		list[i] = fields(e)
	}
	return list
}

// word is a value as one text, of an array with blanks between the elements.
func word(v resp.Value) string {
	switch v.Kind {
	case resp.KindInt:
		return strconv.FormatInt(v.Int, 10)
	case resp.KindArray:
		words := make([]string, len(v.Elems))
		for i, e := range v.Elems {
			words[i] = word(e)
		}
		return strings.Join(words, " ")
	}
	style := reply.Style{Terminal: true} // it may go to one
	return string(style.Clean(nil, v.Str))
}

func fields(v resp.Value) row {
	r := row{}
	for i := 0; i+1 < len(v.Elems); i += 2 {
		r[v.Elems[i].Str] = word(v.Elems[i+1])
	}
	return r
}
