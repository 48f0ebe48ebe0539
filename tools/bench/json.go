package main

import (
	"errors"
	"flag"
	"fmt"
	"strings"

	"valkey/testenv"
)

var jsonModule = flag.String("json-module", "", "path of valkey-json's libjson.so, for the server of -theirs")

const (
	documents = 100_000
	// jsonRounds is how many times a command is run on every document, so that the CPU time is well above the clock's
	// resolution.
	jsonRounds = 5
	// document is the sample JSON document, of 204 bytes.
	document = `{"id":48213,"name":"user-#","email":"ada.lovelace@example.org","age":36,"active":true,"score":81.25,` +
		`"tags":["admin","beta","europe"],"address":{"city":"Amsterdam","zip":"1012AB"},"visits":1200}`
)

// measureJSON measures the memory and CPU time of small documents, and the CPU time of an edit in large ones.
func measureJSON(o options, s *side) error {
	module := "json"
	if s.name != "ours" {
		if module = *jsonModule; module == "" || s.name != "Valkey" {
			return nil
		}
	}
	return withServer(o, s.path, func(srv *testenv.Server) error {
		return errors.Join(measureSmallDocuments(s, srv), measureLargeDocuments(s, srv))
	}, "--loadmodule", module)
}

func measureSmallDocuments(s *side, srv *testenv.Server) error {
	set := times{"JSON.SET doc:# $ " + document, 0, documents}
	before, err1 := testenv.ResidentBytes(srv.PID())
	_, err := set.cost(srv, commandPipeline)
	after, err2 := testenv.ResidentBytes(srv.PID())
	if err := errors.Join(err, err1, err2); err != nil {
		return err
	}
	s.add("JSON: resident bytes a document", float64(after-before)/documents)
	for _, t := range []times{
		set, {"JSON.GET doc:# $.address.city", 0, documents}, {"JSON.GET doc:#", 0, documents},
		{"JSON.NUMINCRBY doc:# $.visits 1", 0, documents},
	} {
		sum := 0.0
		for range jsonRounds {
			cpu, err := t.cost(srv, commandPipeline)
			if err != nil {
				return err
			}
			sum += cpu
		}
		s.add(strings.TrimSuffix(strings.Replace(t.command, " doc:#", "", 1), " "+document)+": CPU µs/op", sum/jsonRounds)
	}
	return nil
}

// measureLargeDocuments changes numbers all over an array of small documents.
func measureLargeDocuments(s *side, srv *testenv.Server) error {
	c, err := testenv.Dial(srv.Addr)
	if err != nil {
		return err
	}
	defer c.Close()
	var cpu [2]float64
	for i, megabytes := range []int{1, 10} {
		n := megabytes << 20 / len(document)
		reply, err := c.Call("JSON.SET", "large", "$", "["+strings.Repeat(document+",", n-1)+document+"]")
		if err != nil || reply != testenv.Simple("OK") {
			return errors.Join(err, fmt.Errorf("JSON.SET replied %v", reply))
		}
		// Each pass visits each element once. CPU time is measured over all passes, as a single one is too short.
		pass, passes := times{"JSON.NUMINCRBY large $[#].visits 1", 0, n}, 3*documents/n
		before, err := testenv.CPUTime(srv.PID())
		for k := 0; k < passes && err == nil; k++ {
			_, err = pass.cost(srv, commandPipeline)
		}
		after, err2 := testenv.CPUTime(srv.PID())
		if err := errors.Join(err, err2); err != nil {
			return err
		}
		cpu[i] = micros(after-before) / float64(passes*n)
		s.add(fmt.Sprintf("JSON.NUMINCRBY in %d MB: CPU µs/op", megabytes), cpu[i])
	}
	s.add("JSON.NUMINCRBY in 10 MB ÷ in 1 MB", cpu[1]/cpu[0])
	return nil
}
