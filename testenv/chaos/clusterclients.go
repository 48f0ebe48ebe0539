package main

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

// clients returns two clients of each library, which use the library's built-in redirections and retries.
func (f *clusterFleet) clients() (all []*client, err error) {
	addrs := f.view.Addrs()
	add := func(s session) {
		all = append(all, &client{host: f.users, session: &retrying{session: s, kills: &f.kills}})
	}
	for range 2 {
		python, err1 := f.startRedisPy(f.users, redisPyProgram, strings.Join(addrs, ","))
		valkeyGo, err2 := newValkeyGo(f.users, addrs)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		if python != nil {
			// A client that never works must not be mistaken for one that loses nothing.
			if _, err := python.Do([]any{"GET", "probe"}); err != nil {
				return nil, err
			}
			add(python)
		}
		add(valkeyGo)
		add(goRedis{redis.NewClusterClient(&redis.ClusterOptions{
			Addrs: addrs, DialTimeout: dialMax, ReadTimeout: patient, Dialer: f.users.Dialer().Within(dialMax),
		})})
	}
	return all, nil
}

// retrying wraps a client library that resends a request if its connection breaks. In this fleet only a kill breaks a
// connection.
type retrying struct {
	session
	kills *atomic.Int64
	// cutOff is true if the last request overlapped a kill.
	cutOff bool
}

func (r *retrying) Do(commands ...[]any) (any, error) {
	before := r.kills.Load()
	reply, err := r.session.Do(commands...)
	r.cutOff = before%2 == 1 || r.kills.Load() != before
	if err != nil {
		// The prefix keeps err from counting as a refusal (not executed), since an earlier attempt may have been executed.
		err = fmt.Errorf("sent, and then: %w", err)
	}
	return reply, err
}

func (r *retrying) repeats() int {
	if r.cutOff {
		return 1
	}
	return 0
}
