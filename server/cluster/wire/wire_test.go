package wire

import (
	"bytes"
	"encoding/binary"
	"os"
	"reflect"
	"strings"
	"testing"
)

// golden returns a packet that a node of Valkey 9.1.2 has sent.
func golden(t testing.TB, kind Type) []byte {
	t.Helper()
	packet, err := os.ReadFile("testdata/" + kind.String() + ".bin")
	if err != nil {
		t.Fatal(err)
	}
	return packet
}

var captured = []Type{Ping, Pong, Meet, Fail, Publish, AuthRequest, AuthAck, Update, ManualStart, PublishShard}

func TestValkeysPacketsComeOutAsTheyWentIn(t *testing.T) {
	for _, kind := range captured {
		packet := golden(t, kind)
		m, err := Decode(packet)
		if err != nil || m.Type != kind {
			t.Fatalf("%s: %+v, %v", kind, m, err)
		}
		if again := Encode(m); !bytes.Equal(again, packet) {
			t.Errorf("%s:\n got %x\nwant %x", kind, again, packet)
		}
	}
}

func TestFieldsOfValkeysPackets(t *testing.T) {
	ping, _ := Decode(golden(t, Ping))
	x := ping.Extensions
	if ping.BusPort != ping.Port+200 || x.Hostname != x.Name+".example" || x.Zone != "east" ||
		x.ClientIPv4 != "192.0.2.1" || x.ClientPort != 6379 || !IsID(x.ShardID) || ping.Gossip[0].IP != "127.0.0.1" {
		t.Errorf("ping: %+v, %+v, %+v", ping.Address, x, ping.Gossip)
	}
	request, _ := Decode(golden(t, AuthRequest))
	if request.CurrentEpoch != 3 || request.Hints != ForceAck || request.Slots.Len() != 16384 ||
		!request.Flags.Has(Replica) || !IsID(request.Primary) {
		t.Errorf("request: epoch %d, hints %d, flags %d", request.CurrentEpoch, request.Hints, request.Flags)
	}
	if m, _ := Decode(golden(t, Publish)); !m.Light || string(m.Channel) != "news" || string(m.Payload) != "hello" {
		t.Errorf("publish: %q %q", m.Channel, m.Payload)
	}
}

func TestAPacketOfAnotherLengthIsRefused(t *testing.T) {
	for _, kind := range captured {
		whole := append(golden(t, kind), 0)
		for length := range len(whole) + 1 {
			packet := bytes.Clone(whole[:length])
			if length >= 8 {
				binary.BigEndian.PutUint32(packet[4:], uint32(length))
			}
			if _, err := Decode(packet); (err == nil) != (length == len(whole)-1) {
				t.Fatalf("%s with %d of %d bytes: %v", kind, length, len(whole)-1, err)
			}
		}
	}
}

// TestAdditionsLieWhereValkeyExpectsThem checks the byte layout of what Valkey 9.2 adds to cluster bus messages, and of
// this implementation's own flags (Marks), which Valkey ignores.
func TestAdditionsLieWhereValkeyExpectsThem(t *testing.T) {
	header := Header{Sender: strings.Repeat("a", IDLength), Flags: ReadsNack, Hints: Extensible, Marks: InSync}
	for tail, m := range map[string]*Message{
		"\x00\x00\x00\x00\x00\x00\x01\x02\x03\x00\x00\x00\x00\x00\x00\x00": {
			Type: 11, Header: header, Denial: Denial{Epoch: 0x102, Reason: AlreadyVoted},
		},
		"\x00\x00\x00\x10\x00\x09\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00": {
			Type: Ping, Header: header, Extensions: &Extensions{Priority: 5},
		},
	} {
		packet := Encode(m)
		if got, want := string(packet[headerLength-6:]), "\x40\x00\x00\x04\x00\x20"+tail; got != want {
			t.Errorf("%s ends in %x, not in %x", m.Type, got, want)
		}
		if again, err := Decode(packet); err != nil || !reflect.DeepEqual(m, again) {
			t.Errorf("%+v became %+v, %v", m, again, err)
		}
	}
}

// TestRedisSecretIsNoAddress covers Redis 8, which sends 40 hex digits with the extension type that Valkey uses for
// cluster-announce-client-ipv4.
func TestRedisSecretIsNoAddress(t *testing.T) {
	for sent, want := range map[string]string{strings.Repeat("5e", 20): "", "192.0.2.1": "192.0.2.1"} {
		m, err := Decode(golden(t, Ping))
		if err != nil {
			t.Fatal(err)
		}
		m.Hints, m.Extensions = m.Hints|Extensible, &Extensions{ClientIPv4: sent}
		if got, err := Decode(Encode(m)); err != nil || got.Extensions.ClientIPv4 != want {
			t.Errorf("%s: %+v, %v", sent, got, err)
		}
	}
}

func TestMessageOfAModule(t *testing.T) {
	const packet = "RCmb\x00\x00\x00\x1f\x00\x01\x00\x00\x80\x09\x00\x00" +
		"\x08\x07\x06\x05\x04\x03\x02\x01" + "\x00\x00\x00\x02" + "\xff" + "hi"
	m := &Message{Type: Module, Light: true, ModuleID: 0x0102030405060708, ModuleType: 255, Payload: []byte("hi")}
	if got := Encode(m); string(got) != packet {
		t.Errorf("encoded as %q, want %q", got, packet)
	}
	if got, err := Decode([]byte(packet)); err != nil || !reflect.DeepEqual(got, m) {
		t.Errorf("decoded as %+v, %v", got, err)
	}
	for _, length := range []string{"\x01", "\x03"} {
		if _, err := Decode([]byte(strings.Replace(packet, "\x02\xff", length+"\xff", 1))); err == nil {
			t.Errorf("a payload of 2 bytes passes with the length %q", length)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, kind := range captured {
		f.Add(golden(f, kind))
	}
	id := strings.Repeat("a", IDLength)
	f.Add(Encode(&Message{Header: Header{Sender: id, Hints: Extensible}, Extensions: &Extensions{Bans: []Ban{{id, 9}}}}))
	f.Add(Encode(&Message{Type: Module, Light: true, ModuleID: 1, ModuleType: 2, Payload: []byte("payload")}))
	f.Fuzz(func(t *testing.T, packet []byte) {
		m, err := Decode(packet)
		if err != nil {
			return
		}
		if m.Extensions != nil && reflect.DeepEqual(*m.Extensions, Extensions{}) {
			m.Extensions = nil // The packet had only unknown or empty extensions.
		}
		if again, err := Decode(Encode(m)); err != nil || !reflect.DeepEqual(m, again) {
			t.Fatalf("%+v became %+v, %v", m, again, err)
		}
	})
}
