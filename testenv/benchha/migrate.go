package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"valkey/internal/slot"
	"valkey/testenv"
)

// The move: the first half of the slots of one of three shards, with about 100,000 keys of 100 bytes.
const (
	migrateShards = 3
	migrateSlots  = 2730
	migrateKeys   = 100_000
	migrateRounds = 7
	migrateWait   = time.Minute
)

// shardNode is a node of the cluster that migrate measures.
type shardNode struct {
	*testenv.Server
	*testenv.Client
	id, bus string
}

// migrate moves slots back and forth by CLUSTER MIGRATESLOTS under a writer, among 3 primaries with a replica each.
func migrate(ctx context.Context, o options) error {
	total, stall := "| 100,000 keys in 2,730 slots by MIGRATESLOTS under a writer: total |", "| the same: longest stall |"
	head := "| median (worst), ms |"
	for _, side := range [][2]string{{"ours", o.ours}, {"theirs", o.theirs}} {
		if side[1] == "" {
			continue
		}
		totals, stalls, err := migrateOn(ctx, side[1], min(o.rounds, migrateRounds))
		if err != nil {
			return fmt.Errorf("%s: %w", side[0], err)
		}
		head, total, stall = head+" "+side[0]+" |", total+migrateCell(totals), stall+migrateCell(stalls)
	}
	fmt.Printf("%s\n%s|\n%s\n%s\n", head, strings.Repeat("|---", strings.Count(head, "|")-1), total, stall)
	return nil
}

func migrateCell(d []time.Duration) string {
	slices.Sort(d)
	return fmt.Sprintf(" %.1f (%.1f) |", d[len(d)/2].Seconds()*1000, d[len(d)-1].Seconds()*1000)
}

func migrateOn(ctx context.Context, bin string, rounds int) (totals, stalls []time.Duration, err error) {
	var nodes []*shardNode
	defer func() {
		for _, n := range nodes {
			n.Kill()
			_ = os.RemoveAll(n.Dir)
		}
	}()
	for range 2 * migrateShards {
		n, err := startShardNode(bin)
		if err != nil {
			return nil, nil, err
		}
		nodes = append(nodes, n)
	}
	if err := joinShards(ctx, nodes); err != nil {
		return nil, nil, err
	}
	keys, err := nodes[0].fill()
	for round := 0; round < rounds && err == nil; round++ {
		from, to := nodes[round%2], nodes[1-round%2]
		var total, stall time.Duration
		if err = from.await(ctx, "1", "WAIT", 1, 100); err == nil {
			total, stall, err = moveUnderWriter(ctx, from, to, keys)
		}
		totals, stalls = append(totals, total), append(stalls, stall)
	}
	return totals, stalls, err
}

func startShardNode(bin string) (n *shardNode, err error) {
	n = new(shardNode)
	dir, err := os.MkdirTemp("", "valkey-ha-")
	if err == nil {
		n.bus, err = testenv.FreePort()
	}
	if err == nil {
		bin, err = filepath.Abs(filepath.Join(bin, "valkey-server"))
	}
	if err == nil {
		n.Server, err = testenv.Run(bin, dir, "--cluster-enabled", "yes", "--cluster-port", n.bus, "--save", "",
			"--repl-diskless-sync-delay", "0")
	}
	if err != nil {
		return nil, err
	}
	if n.Client, err = testenv.Dial(n.Addr); err != nil {
		n.Kill()
		return nil, err
	}
	id, _ := n.Call("CLUSTER", "MYID") // a failure shows when the ID is used
	n.id = fmt.Sprint(id)
	return n, nil
}

// await repeats a command until its reply contains a text.
func (n *shardNode) await(ctx context.Context, want string, args ...any) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(migrateWait); ; <-tick.C {
		v, err := n.Call(args...)
		if err != nil || strings.Contains(fmt.Sprint(v), want) {
			return err
		}
		if time.Now().After(end) || ctx.Err() != nil {
			return fmt.Errorf("%v on %s: %.200v", args, n.Addr, v)
		}
	}
}

func joinShards(ctx context.Context, nodes []*shardNode) (err error) {
	do := func(n *shardNode, want string, args ...any) {
		if err == nil {
			err = n.await(ctx, want, args...)
		}
	}
	for i, n := range nodes {
		do(n, "OK", "CLUSTER", "SET-CONFIG-EPOCH", i+1)
		if i < migrateShards {
			do(n, "OK", "CLUSTER", "ADDSLOTSRANGE", i*slot.Count/migrateShards, (i+1)*slot.Count/migrateShards-1)
		}
		for _, earlier := range nodes[:i] {
			host, port, _ := net.SplitHostPort(earlier.Addr)
			do(n, "OK", "CLUSTER", "MEET", host, port, earlier.bus)
		}
	}
	for i, n := range nodes[migrateShards:] {
		do(n, "OK", "CLUSTER", "REPLICATE", nodes[i].id)
	}
	for _, n := range nodes {
		do(n, "cluster_state:ok", "CLUSTER", "INFO")
	}
	for _, n := range nodes[migrateShards:] {
		do(n, "master_link_status:up", "INFO", "replication")
	}
	return err
}

// fill writes the keys of the moving slots, and returns their names.
func (n *shardNode) fill() (keys []string, err error) {
	const batch = 1000
	var wire []byte
	for i := 0; len(keys) < migrateKeys && err == nil; i++ {
		key := fmt.Sprint("key:", i)
		if slot.Of([]byte(key)) >= migrateSlots {
			continue
		}
		keys, wire = append(keys, key), testenv.AppendCommand(wire, "SET", key, strings.Repeat("v", 100))
		if len(keys)%batch == 0 {
			err, wire = n.Send(wire), wire[:0]
			for read := 0; read < batch && err == nil; read++ {
				_, err = n.Read()
			}
		}
	}
	return keys, err
}

// moveUnderWriter writes to the moving keys one by one, following MOVED. The total ends with the first write that the
// target accepts; the stall is the longest time between two accepted writes.
func moveUnderWriter(ctx context.Context, from, to *shardNode, keys []string) (total, stall time.Duration, err error) {
	start := time.Now()
	err = from.await(ctx, "OK", "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", 0, migrateSlots-1, "NODE", to.id)
	if err != nil {
		return 0, 0, err
	}
	owner, last, value := from, start, strings.Repeat("w", 100)
	for i := 0; total == 0; i++ {
		v, err := owner.Call("SET", keys[i%len(keys)], value)
		switch now := time.Now(); {
		case err != nil:
			return 0, 0, err
		case now.Sub(start) > migrateWait || ctx.Err() != nil:
			return 0, 0, errors.New("the slots have not moved")
		case strings.HasPrefix(fmt.Sprint(v), "MOVED"):
			owner = to
		case v != testenv.Simple("OK"):
			return 0, 0, fmt.Errorf("SET: %v", v)
		default:
			if stall, last = max(stall, now.Sub(last)), now; owner == to {
				total = now.Sub(start)
			}
		}
	}
	if n, err := to.Call("DBSIZE"); err != nil || n != int64(len(keys)) {
		return 0, 0, errors.Join(fmt.Errorf("the target has %v of %d keys", n, len(keys)), err)
	}
	return total, stall, to.await(ctx, "1", "WAIT", 1, 100)
}
