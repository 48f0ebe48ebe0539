package server_test

import (
	"testing"

	"valkey/testenv"
)

const doubleIndex = "FT.CREATE double SCHEMA v VECTOR FLAT 6 TYPE FLOAT64 DIM 2 DISTANCE_METRIC L2"

func TestAnIndexWarnsOnceOfTextThatRediSearchSplitsOtherwise(t *testing.T) {
	l := startLogged(t, "--loadmodule", "redisearch.so")
	l.run("FT.CREATE i SCHEMA t TEXT tag TAG", "HSET a t Größe tag 東京’s")
	l.warnsOnce("punctuation beyond ASCII", "HSET b t don’t", "HSET c t won’t")
	l.warnsOnce("CJK characters", "FT.ALTER i SCHEMA ADD n NUMERIC", "HSET d t 東京")
	if n := l.count("punctuation beyond ASCII"); n != 1 {
		t.Errorf("%d warnings after FT.ALTER", n)
	}
}

func TestADefinitionWarnsOfWhatRediSearchDoesOtherwise(t *testing.T) {
	const stack, text = "/opt/redis-stack/lib/redisearch.so", "FT.CREATE text SCHEMA t TEXT"
	l := startLogged(t, "--loadmodule", stack)
	l.run("FT.CREATE single SCHEMA v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2")
	l.warnsOnce("FLOAT64", doubleIndex, "FT.ALTER double SCHEMA ADD n NUMERIC")
	l.warnsOnce("Redis Stack ranks", text)
	for _, quiet := range []logged{
		startLogged(t, "--loadmodule", stack, "--search-default-scorer", "TFIDF"),
		startLogged(t, "--loadmodule", "redisearch.so"),
	} {
		quiet.run(text)
		if quiet.count("Redis Stack ranks") != 0 {
			t.Error("a warning although the scorer is the one that was meant")
		}
	}
}

func TestAFlushInAClusterWarnsOfDictionaries(t *testing.T) {
	bus, err := testenv.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	l := startLogged(t, "--loadmodule", "redisearch.so", "--cluster-enabled", "yes", "--cluster-port", bus)
	l.run("CLUSTER ADDSLOTSRANGE 0 16383")
	l.run("FLUSHALL", "FT.DICTADD d word")
	l.warnsOnce("FT.DICTADD", "FLUSHALL", "FLUSHDB")
}
