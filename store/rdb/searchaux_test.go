package rdb_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"valkey/store/rdb"
)

// protoNumber and protoBytes encode one field of a Protocol Buffers message.
func protoNumber(field, n uint64) string {
	return string(binary.AppendUvarint(binary.AppendUvarint(nil, field<<3), n))
}

func protoBytes(field uint64, parts ...string) string {
	all := strings.Join(parts, "")
	return string(binary.AppendUvarint(binary.AppendUvarint(nil, field<<3|2), uint64(len(all)))) + all
}

// readSearchAux reads a file whose only content is valkey-search's auxiliary data, made of texts. It returns the words
// of the resulting commands, and whether the data was skipped instead.
func readSearchAux(t *testing.T, texts ...string) (words string, skipped bool) {
	t.Helper()
	file := []byte("VALKEY080\xf7\x81\x56\x4f\x92\x79\xaa\xdc\x84\x01\x02\x02\x02\x01\x02\x02")
	for _, text := range texts {
		file = append(binary.BigEndian.AppendUint32(append(file, 5, 0x80), uint32(len(text))), text...)
	}
	file = append(file, "\x00\xff\x00\x00\x00\x00\x00\x00\x00\x00"...)
	r := rdb.NewReader(bytes.NewReader(file), rdb.ReadOptions{Skipped: func(string) { skipped = true }})
	for {
		it, err := r.Next()
		if errors.Is(err, io.EOF) {
			return words, skipped
		}
		if err != nil || string(it.Name) != rdb.AuxIndexes {
			t.Fatalf("%+v, %v", it, err)
		}
		isLength := func(line string) bool {
			return len(line) > 1 && strings.Trim(line[1:], "0123456789") == "" && line[0] < '0'
		}
		words = strings.Join(slices.DeleteFunc(strings.Fields(string(it.Text)), isLength), " ")
	}
}

func TestDefinitionsOfValkeySearch(t *testing.T) {
	field := func(name string, index string) string {
		return protoBytes(6, protoBytes(1, name), protoBytes(2, "$."+name), protoBytes(3, index))
	}
	vector := protoNumber(1, 768) + protoNumber(3, 3) + protoNumber(4, 1) + protoNumber(5, 100)
	documents := protoNumber(1, 1) + protoNumber(2, 2) + protoBytes(3,
		protoBytes(1, "one"), protoBytes(2, "a:"), protoBytes(2, "b:"), protoNumber(3, 2), "\x2d\x00\x00\x80\x3f",
		field("t", protoBytes(3, protoBytes(1, ";"), protoNumber(2, 1))), field("n", protoBytes(2)),
		field("w", protoBytes(4, protoNumber(2, 1), "\x19\x00\x00\x00\x00\x00\x00\x04\x40")),
		field("h", protoBytes(1, vector, protoBytes(6, protoNumber(1, 8), protoNumber(2, 200), protoNumber(3, 10)))),
		protoNumber(8, 3), protoBytes(9, ",."), protoNumber(10, 1), protoBytes(11, "the"), protoNumber(12, 4))
	hashes := protoNumber(1, 1) + protoBytes(3, protoBytes(1, "two"), protoNumber(3, 1),
		"\x2d\x00\x00\x00\x3f", protoBytes(14, "s"),
		field("f", protoBytes(1, vector, protoBytes(7, protoNumber(1, 1024)))))
	texts := []string{documents, "header", "\xff chunk", "", "header", "", hashes}

	const options = "TYPE FLOAT32 DIM 768 INITIAL_CAP 100 DISTANCE_METRIC COSINE "
	const want = "SELECT 3 FT.CREATE one ON JSON PREFIX 2 a: b: PUNCTUATION ,. MINSTEMSIZE 4 NOOFFSETS WITHOFFSETS " +
		"STOPWORDS 1 the SCHEMA $.t AS t TAG SEPARATOR ; CASESENSITIVE $.n AS n NUMERIC $.w AS w TEXT WEIGHT 2.5 NOSTEM " +
		"$.h AS h VECTOR HNSW 14 " + options + "M 8 EF_CONSTRUCTION 200 EF_RUNTIME 10 " +
		"SELECT 0 FT.CREATE two PREFIX 0 SCORE_FIELD s SCORE 0.5 SCHEMA $.f AS f VECTOR FLAT 10 " + options +
		"BLOCK_SIZE 1024"
	if got, skipped := readSearchAux(t, texts...); got != want || skipped {
		t.Errorf("skipped: %v\n got %s\nwant %s", skipped, got, want)
	}
	if got, skipped := readSearchAux(t, texts[:3]...); got != "" || !skipped {
		t.Errorf("data that ends within a supplement gave %q", got)
	}
	for n := range len(documents) { // Damaged data must never fail the load, and never be skipped without a report.
		for _, damaged := range []string{documents[:n], documents[:n] + "\xff" + documents[n+1:]} {
			if got, skipped := readSearchAux(t, damaged, "header", "", "header", ""); skipped == (got != "") {
				t.Fatalf("damage at %d gave %q, skipped: %v", n, got, skipped)
			}
		}
	}
}
