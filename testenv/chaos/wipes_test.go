package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"valkey/testenv/history"
)

func acknowledgedAt(at time.Duration) history.Span {
	return history.Span{Call: at, Return: at + 1, Outcome: history.Acknowledged}
}

func TestAWipeExcusesOnlyWritesAtRiskThatNoDiskHas(t *testing.T) {
	data := t.TempDir()
	files := filepath.Join(data, "appendonlydir")
	if err := os.Mkdir(files, 0o755); err != nil {
		t.Fatal(err)
	}
	log := "*3\r\n$4\r\nSADD\r\n$7\r\njournal\r\n$1\r\n2\r\n*3\r\n$5\r\nRPUSH\r\n$6\r\npushes\r\n$1\r\n3\r\n" +
		"*3\r\n$3\r\nSET\r\n$5\r\nother\r\n$1\r\n4\r\n"
	if err := os.WriteFile(filepath.Join(files, "appendonly.aof.1.incr.aof"), []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	w, err := newWipe(history.Period{From: 100, Until: 200}, data)
	if err != nil {
		t.Fatal(err)
	}
	var j history.Journal
	for number, at := range map[int64]time.Duration{1: 50, 2: 150, 3: 150, 4: 150, 5: 201} {
		j.Writes = append(j.Writes, history.Write{Span: acknowledgedAt(at), Number: number})
		j.Lookups = append(j.Lookups, history.Lookup{Span: acknowledgedAt(300), Number: number})
	}
	j, wiped := wipes{w}.excuse(j)
	found := j.Audit(nil)
	var lost []int64
	for _, write := range found.Lost {
		lost = append(lost, write.Number)
	}
	slices.Sort(lost)
	if got := fmt.Sprint(wiped, lost, len(found.Stale)); got != "1 [1 2 3 5] 4" {
		t.Errorf("wiped, lost and stale: %s", got)
	}
}

func TestAWipeSparesOnlyObjectsWithAWriteAtRisk(t *testing.T) {
	on := func(object string, verb history.Verb, at time.Duration) history.Operation {
		return history.Operation{Span: acknowledgedAt(at), Object: object, Action: history.Action{Verb: verb}}
	}
	checked := []history.Operation{on("read", history.Get, 150), on("later", history.Set, 201)}
	all := append([]history.Operation{on("written", history.Set, 150), on("written", history.Get, 300)}, checked...)
	left, objects := wipes{{Period: history.Period{From: 100, Until: 200}}}.spare(all)
	if objects != 1 || fmt.Sprint(left) != fmt.Sprint(checked) {
		t.Errorf("spares %d objects, and leaves %v", objects, left)
	}
}
