// Package bloom is the module bf: the BF.* commands of valkey-bloom, on the data type in store/bloom.
//
// A new value's seed and default settings come from this server, and a replica's may differ. So the command that
// creates a value is replicated as a BF.INSERT that spells out all of them, and the replica's filters have the same
// bits.
package bloom

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session/report"
	"valkey/server/engine"
	"valkey/store"
)

// Module registers the Bloom module with the engine.
var Module = engine.Module{
	Module: &configs.BloomModule, Version: 10001, Category: command.CategoryBloom,
	RedisCategories: redisCategories,
	Commands:        Commands,
	Types:           []store.Type{store.Bloom},
	Info:            sections,
}

func redisCategories(name string) command.Category {
	if name == "bf.reserve" || name == "bf.info" || name == "bf.card" {
		return command.CategoryRead | command.CategoryWrite | command.CategoryFast
	}
	return command.CategoryRead | command.CategoryWrite
}

// Commands are the commands of the module.
var Commands = []engine.Command{Add, Card, Exists, Info, Insert, Load, MAdd, MExists, Reserve}

// Values shared by the command declarations.
const (
	since  = "1.0.0"
	writes = command.Write | command.DenyOOM | command.Fast
	reads  = command.Readonly | command.Fast | command.Parallel
)

var (
	writtenKey = []command.KeySpec{command.KeyAt(1, command.RW, command.Insert)}
	readKey    = []command.KeySpec{command.KeyAt(1, command.RO, command.Access)}
	keyArg     = command.KeyArg("key", 0)
)

type field = report.Field[store.Tally]

var (
	coreFields = []field{
		{Name: "bf_bloom_total_memory_bytes", Value: func(t store.Tally) any { return t.Bytes }},
		{Name: "bf_bloom_num_objects", Value: func(t store.Tally) any { return t.Values }},
		{Name: "bf_bloom_num_filters_across_objects", Value: func(t store.Tally) any { return t.Parts }},
		{Name: "bf_bloom_num_items_across_objects", Value: func(t store.Tally) any { return t.Items }},
		{Name: "bf_bloom_capacity_across_objects", Value: func(t store.Tally) any { return t.Capacity }},
	}
	defragFields = []field{
		{Name: "bf_bloom_defrag_hits", Value: func(t store.Tally) any { return t.Moved }},
		{Name: "bf_bloom_defrag_misses", Value: func(t store.Tally) any { return t.Stayed }},
	}
)

func sections(e *engine.Parts) []report.Section {
	tally := e.Store.Tally(store.Bloom)
	section := func(name string, fields []field) report.Section {
		return report.Section{Name: name, Title: name, Rows: func(b []byte) []byte { return report.Rows(b, fields, tally) }}
	}
	return []report.Section{
		section("bf_bloom_core_metrics", coreFields), section("bf_bloom_defrag_metrics", defragFields),
	}
}
