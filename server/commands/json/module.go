// Package json is the module json: the JSON.* commands of valkey-json, and JSON.MERGE, on the data type in store/json.
//
// A command finds the values at its path, works out its reply and its errors from them, and only then changes the
// document, through the trails (json.Trail: the steps from the root) of those values. So a command that fails has
// changed nothing. A JSONPath gets a reply for each value, null for one of the wrong type; a legacy path gets one
// reply, or an error. Start reading at call.go.
package json

import (
	"valkey/configs"
	"valkey/frontend/command"
	"valkey/frontend/session/report"
	"valkey/server/engine"
	"valkey/store"
)

// Module registers the JSON module with the engine.
var Module = engine.Module{
	Module: &configs.JSONModule, Version: 10002, Category: command.CategoryJSON,
	RedisName: "ReJSON", RedisVersion: 80000,
	RedisCategories: func(string) command.Category { return command.CategoryRead | command.CategoryWrite },
	Commands:        Commands,
	Types:           []store.Type{store.JSON},
	Info:            sections,
}

// Commands are the commands of the module.
var Commands = []engine.Command{
	ArrAppend, ArrIndex, ArrInsert, ArrLen, ArrPop, ArrTrim, Clear, Debug, Del, Forget, Get, Merge, MGet, MSet,
	NumIncrBy, NumMultBy, ObjKeys, ObjLen, Resp, Set, StrAppend, StrLen, Toggle, Type,
}

// Values shared by the command declarations.
const (
	since     = "1.0.0"
	reads     = command.Readonly | command.Fast | command.Parallel
	changes   = command.Write | command.Fast
	adds      = changes | command.DenyOOM
	forValues = "O(N) for N values at the path"
	forBytes  = "O(N) for N bytes of the values at the path"
)

var (
	keyArg   = command.KeyArg("key", 0)
	pathArg  = command.Str("path")
	valueArg = command.Str("json")
	// keyAndPath are the arguments of most commands that only read.
	keyAndPath = []command.Arg{keyArg, pathArg.Opt()}
)

func firstKey(access, use command.KeyFlag) []command.KeySpec {
	return []command.KeySpec{command.KeyAt(1, access, use)}
}

var fields = []report.Field[store.Tally]{
	{Name: "json_total_memory_bytes", Value: func(t store.Tally) any { return t.Bytes }},
	{Name: "json_num_documents", Value: func(t store.Tally) any { return t.Values }},
}

func sections(e *engine.Parts) []report.Section {
	const name = "json_core_metrics"
	tally := e.Store.Tally(store.JSON)
	rows := func(b []byte) []byte { return report.Rows(b, fields, tally) }
	return []report.Section{{Name: name, Title: name, Rows: rows}}
}
