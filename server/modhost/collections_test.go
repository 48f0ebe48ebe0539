//go:build cgo

package modhost_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"valkey/testenv"
)

// inBothEncodings runs a script twice: with the compact encodings, and with the big ones.
func inBothEncodings(t *testing.T, script string) {
	for name, args := range map[string][]string{"small": nil, "big": {
		"--hash-max-listpack-entries", "0", "--zset-max-listpack-entries", "0", "--set-max-listpack-entries", "0",
		"--list-max-listpack-size", "1", "--stream-node-max-entries", "1",
	}} {
		t.Run(name, func(t *testing.T) {
			converse(t, start(t, "collections", args...).Client(t), "SET text v => OK\n"+strings.TrimSpace(script))
		})
	}
}

func TestHashFunctions(t *testing.T) {
	inBothEncodings(t, `
		X hset h 2 a 1 b 2 => [ENOENT]
		EXISTS h => 0
		X hset h 16 a 1 b 2 => [2]
		X hset h 21 a 7 c 3 => [1]
		X hset h 2 b 8 d 4 => [1]
		R hget h a b => [1 8 1]
		R hget h d c => [failed 3 0]
		R hget missing a b => [failed failed 0]
		EXPIRE h 1000 => 1
		X hset h 0 a - b - => [2]
		X hset h 0 c - e 5 => [1]
		PERSIST h => 1
		HEXPIRE h 1000 FIELDS 1 e => [1]
		X hset h 0 e 6 z - => [1]
		HTTL h FIELDS 1 e => [-1]
		R scankey h => [e 6 ENOENT]
		R hset h 0 a 1 b 2 => [EBADF]
		X hset h 8 a 1 b 2 => [EINVAL]
		X hset text 0 a 1 b 2 => [ENOTSUP]
		R hget text a b => [failed]
		X hset h 0 e - z - => [1]
		EXISTS h => 0`)
}

func TestExpiredFieldIsHiddenFromModules(t *testing.T) {
	c := start(t, "collections").Client(t)
	converse(t, c, `
		DEBUG SET-ACTIVE-EXPIRE 0 => OK
		HSET h a 1 b 2 => 2
		HPEXPIRE h 1 FIELDS 1 a => [1]`)
	testenv.Eventually(t, time.Minute, "the field expires", func() bool { return do(c, "HEXISTS h a") == "0" })
	converse(t, c, `
		R hget h a b => [failed 2 0]
		R scankey h => [b 2 ENOENT]`)
}

func TestListFunctions(t *testing.T) {
	inBothEncodings(t, `
		X linsert l 1 x => [ENOTSUP]
		X linsert l -1 c => []
		X lpush l 0 1 => []
		X lpush l 1 f => []
		X linsert l 1 b => []
		X linsert l -2 d => []
		X linsert l -6 head => []
		X linsert l 6 tail => []
		X linsert l 8 x => [EDOM]
		X lset l -2 e => []
		LRANGE l 0 -1 => [head 1 b c d e tail]
		R lget l 1 => [1]
		R lget l -7 => [head]
		R lget l 7 => [EDOM]
		X ldelete l -3 => []
		X lpop l 0 => [head]
		X lpop l 1 => [tail]
		LRANGE l 0 -1 => [1 b c e]
		R lpop l 0 => [EBADF]
		R lget missing 0 => [EINVAL]
		X lpush text 0 x => [ENOTSUP]
		LTRIM l 0 0 => OK
		X ldelete l 0 => []
		EXISTS l => 0`)
}

func TestSortedSetFunctions(t *testing.T) {
	inBothEncodings(t, `
		X zadd z 1 1 a => [16]
		X zadd z 0 nan a => [failed]
		EXISTS z => 0
		X zadd z 0 1 a => [4]
		X zadd z 0 1 a => [0]
		X zadd z 2 5 a => [16]
		X zadd z 32 0 a => [16]
		X zadd z 64 0 a => [8]
		X zincrby z 0 1.5 a => [8 1.5]
		R scankey z => [a 1.5 ENOENT]
		X zincrby z 0 inf top => [4 inf]
		X zincrby z 0 -inf top => [failed]
		R zscore z a => [1.5]
		R zscore z none => [failed]
		ZADD z 2 b 3 c 4 d => 3
		R zscores z up 2 4 0 1 => [b 2 c 3]
		R zscores z down 2 inf 1 0 => [top inf d 4 c 3]
		R zscores z up 5 6 0 0 => []
		X zscores z up-removing 0 2 0 0 => [a 1.5 b 2]
		X zscores z down-removing 4 inf 0 0 => [top inf d 4]
		X zrem z none => [0]
		R zrem z c => [failed]
		X zrem z c => [1]
		EXISTS z => 0
		ZADD z 0 a 0 b 0 c => 3
		R zmembers z up (a + => [b 0 c 0]
		R zmembers z down - [b => [b 0 a 0]
		R zmembers z up a b => [failed]
		X zadd text 0 1 a => [failed]`)
}

func TestStreamFunctions(t *testing.T) {
	inBothEncodings(t, `
		X xadd s 0-0 f v => [EDOM]
		EXISTS s => 0
		X xadd s 1 a 1 => [1-0]
		X xadd s 1-0 f v => [EDOM]
		X xadd s 2-5 b x => [2-5]
		XADD s 3-0 c y d z => 3-0
		R xrange s 0 none none 0 => [1-0 a 1 2-5 b x 3-0 c y d z]
		R xrange s 3 1 + 0 => [3-0 c y d z 2-5 b x]
		R xrange s 1 + + 0 => [EDOM]
		R xrange s 0 1 1 1 => [1-0 a 1 EBADF]
		X xrange s 0 2 2-9 1 => [2-5 b x]
		X xdel s 2-5 => [ENOENT]
		X xdel s 1 => []
		X xadd s 9999999999999-1 e v => [9999999999999-1]
		X xadd s * f v => [9999999999999-2]
		X xadd s + g v => [18446744073709551615-18446744073709551615]
		X xadd s * f v => [EFBIG]
		X xminid s 0 4 => [1]
		X xmaxlen s 0 1 => [2]
		X xmaxlen s 0 -1 => [EINVAL]
		R xrange s 0 - + 0 => [18446744073709551615-18446744073709551615 g v]
		X xmaxlen s 1 0 => [1]
		TYPE s => stream
		X xadd text * f v => [ENOTSUP]`)
}

func TestModuleWritesWakeBlockedClients(t *testing.T) {
	s := start(t, "collections")
	c, waiter := s.Client(t), s.Client(t)
	do(c, "XADD s 1 f v")
	for _, w := range [][3]string{
		{"BLPOP l 0", "X lpush l 0 x", "[l x]"},
		{"XREAD BLOCK 0 STREAMS s $", "X xadd s 2 g w", "[[s [[2-0 [g w]]]]]"},
	} {
		if err := waiter.Send([]byte(w[0] + "\r\n")); err != nil {
			t.Fatal(err)
		}
		testenv.Eventually(t, time.Minute, w[0], func() bool { return testenv.Info(t, c, "blocked_clients") == "1" })
		do(c, w[1])
		if got, err := waiter.Read(); err != nil || fmt.Sprint(got) != w[2] {
			t.Errorf("%s: %v, %v", w[0], got, err)
		}
	}
}

func TestScanVisitsEveryKeyWhileTheyAreDeleted(t *testing.T) {
	const keys = 1000
	c := start(t, "collections").Client(t)
	converse(t, c, `
		SADD numbers 7 => 1
		R scankey numbers => [7 ENOENT]
		X scankey missing => [EINVAL EINVAL]
		DEBUG POPULATE 999 => OK`)
	if got := strings.Fields(do(c, "X scan none")); len(got) != keys+1 || do(c, "DBSIZE") != "0" {
		t.Errorf("%d words for %d keys, of which %s are left", len(got), keys, do(c, "DBSIZE"))
	}
}
