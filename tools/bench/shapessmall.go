package main

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
)

// This file has the benchmarks ("shapes") of values in the small encodings.

// runWords runs command once, with the words of element(i) appended for each i below n.
func (x *shape) runWords(command string, n int, element func(i int) []string) error {
	words := strings.Fields(command)
	for i := range n {
		words = append(words, element(i)...)
	}
	_, err := x.call(words...)
	return err
}

// copies copies the value of key to n new keys.
func (x *shape) copies(key string, n int) error {
	var requests []byte
	for i := range n {
		requests = appendWords(requests, []string{"COPY", key, key + ":" + strconv.Itoa(million+i)})
	}
	_, err := x.cost(requests, n)
	return err
}

// pipelined adds a row with the CPU time of a command that one client pipelines n times.
func (x *shape) pipelined(command string, n int) error {
	cpu, err := x.cost(bytes.Repeat(appendWords(nil, strings.Fields(command)), n), n)
	x.add(command+": CPU µs/op", micros(cpu)/float64(n))
	return err
}

// sampling measures random sampling and scanning of a hash and a set of 500 numbers.
func (x *shape) sampling() error {
	const elements, calls = 500, 5000
	err := errors.Join(
		x.runWords("HSET h", elements, func(i int) []string { return []string{strconv.Itoa(i), strconv.Itoa(i * 1000003)} }),
		x.runWords("SADD s", elements, func(i int) []string { return []string{strconv.Itoa(i * 1003)} }))
	for _, command := range []string{
		"HRANDFIELD h 100 WITHVALUES", "HRANDFIELD h -100", "HSCAN h 0 MATCH 1?", "SRANDMEMBER s 5", "SSCAN s 0 MATCH 1?",
	} {
		err = errors.Join(err, x.pipelined(command, calls))
	}
	return err
}

// integerSets measures the resident memory of a server with 120,000 sets of 100 numbers below a million.
func (x *shape) integerSets() error {
	err := x.runWords("SADD ids", 100, func(i int) []string { return []string{strconv.Itoa(i * 7919)} })
	errCopies := x.copies("ids", 120_000)
	resident, errResident := residentAfter(x.server, 0)
	x.add("resident MiB", resident/(1<<20))
	return errors.Join(err, errCopies, errResident)
}

// fractionalScores saves and loads 5,000 sorted sets of 128 members.
func (x *shape) fractionalScores() error {
	err := x.runWords("ZADD z", 128, func(i int) []string {
		return []string{strconv.FormatFloat(1/float64(i+2), 'g', -1, 64), "member:" + strconv.Itoa(i)}
	})
	errCopies := x.copies("z", 5000)
	cpu, errReload := x.cost(appendWords(nil, []string{"DEBUG", "RELOAD"}), 1)
	x.add("DEBUG RELOAD: CPU ms", micros(cpu)/1e3)
	return errors.Join(err, errCopies, errReload)
}
