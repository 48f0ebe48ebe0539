package engine_test

import (
	"strings"
	"testing"
	"time"

	"valkey/frontend/absence"
	"valkey/server/commands/families"
	"valkey/server/engine/enginetest"
)

// cutOff makes the named clients absent.
func cutOff(s *enginetest.Server, names ...string) {
	for _, name := range names {
		link(s, name).isCutOff = true
	}
	s.Engine.Lock()
	defer s.Engine.Unlock()
	s.Engine.Begin(s.Now())
	s.Engine.Front.ReviewAbsence()
}

func TestMessageForAbsentSubscriberIsTheirsAtOnce(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	s.Config.MinStringSizeAvoidCopyReply = 1 << 20
	withLinks(s, "far")
	s.Step("run", "far: SUBSCRIBE c\nSET k v\nCONFIG SET maxmemory 8mb maxmemory-policy allkeys-lru")
	cutOff(s, "far")
	for range 5 {
		s.Do("PUBLISH", "c", strings.Repeat("m", 2<<20))
		endRound(s, "c1") // The publisher no longer holds the request. The subscriber's event loop has not run.
	}
	if got := s.Do("SET", "next", "v"); got != "OK" || s.Engine.Stats.EvictedKeys > 0 {
		t.Errorf("the next write gets %s, and %d keys are evicted", got, s.Engine.Stats.EvictedKeys)
	}
}

func TestAbsentClientsGiveWayForMaxmemoryClients(t *testing.T) {
	for nearBytes, wantClosed := range map[int]string{7 << 20: "far", 11 << 20: "near"} {
		s := enginetest.New(t, families.All()...)
		withLinks(s, "near", "far", "idle")
		s.Do("CONFIG", "SET", "maxmemory-clients", "10mb")
		cutOff(s, "far", "idle")
		link(s, "near").unsent.Bytes, link(s, "far").unsent.Bytes = nearBytes, 4<<20
		endRound(s, "near", "far")
		for _, name := range []string{"near", "far", "idle"} {
			if isClosed := s.Client(name).CloseASAP; isClosed != (name == wantClosed) {
				t.Errorf("with %d bytes for near, %s is closed: %v", nearBytes, name, isClosed)
			}
		}
	}
}

func TestClientThatHasReturnedIsNotClosedAsAbsent(t *testing.T) {
	for _, limit := range []string{"maxmemory", "maxmemory-clients"} {
		for _, isBack := range []bool{false, true} {
			s := enginetest.New(t, families.All()...)
			withLinks(s, "far")
			s.Do("CONFIG", "SET", limit, "10mb")
			cutOff(s, "far")
			link(s, "far").isBack, link(s, "far").unsent.Bytes = isBack, 11<<20
			endRound(s, "far")
			s.Engine.Lock()
			s.Engine.Front.LimitAbsentMemory(0)
			s.Engine.Unlock()
			if s.Client("far").IsForsaken() == isBack {
				t.Errorf("%s: it is back: %v, and closed as absent: %v", limit, isBack, isBack)
			}
		}
	}
}

func TestAbsentClientsLeaveTheReserveFree(t *testing.T) {
	s := enginetest.New(t, families.All()...)
	withLinks(s, "far")
	s.Do("CONFIG", "SET", "maxclients", "3", "maxclients-reserved", "1", "priority-subnets", "192.0.2.0/24")
	s.Sleep(absence.InFlightMax)
	cutOff(s, "far")
	if !s.Engine.Front.HasRoom(false, 0) {
		t.Fatal("an absent client keeps another out")
	}
	withLinks(s, "new")
	s.Sleep(time.Second)
	cutOff(s)
	if !s.Client("far").IsForsaken() || s.Engine.Front.HasRoom(false, 0) || !s.Engine.Front.HasRoom(true, 0) {
		t.Error("the absent client has not given way to the one who came")
	}
}
