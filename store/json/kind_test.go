package json_test

import (
	"testing"

	"valkey/store/json"
	"valkey/store/kindtest"
)

func TestKind(t *testing.T) {
	payload, elements := json.SampleOfNodes()
	kindtest.Run(t, kindtest.Subject{
		Kind: json.Kind{}, Change: json.ChangeAtRandom, Big: json.ArrayElement,
		Samples: []kindtest.Sample{{Payload: payload, Elements: elements}},
	})
}
