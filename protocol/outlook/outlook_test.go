package outlook

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

const everything = "cert_ends=1,cert_expired=true,databases=2,memory=3,rehearses=true,changes=4,shard_ports=true," +
	"refusal=OOM,relapses=true,unlogged=true,disk_hangs=true,ignores_disk=true,unreached=a/b,reached=c,refusals=d:EXEC"

func TestOtherReleasesFieldsAreSkipped(t *testing.T) {
	want := Outlook{
		Expiry: Expiry{1, true}, Databases: 2, MemoryBytes: 3, Rehearses: true, Changes: 4, Refusal: OutOfMemory,
		Relapses: true, Unlogged: true, DiskHangs: true, IgnoresDisk: true, TellsShardPorts: true,
		Reach: Reach{Unreached: []string{"a", "b"}, Reached: []string{"c"}, Refusals: []string{Refusal("d", "EXEC")}},
	}
	if got := Parse("later=1,bad_auth=true," + everything + ",,x"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v", got)
	}
	if got := want.String(); got != everything {
		t.Errorf("got %s", got)
	}
}

func TestOrders(t *testing.T) {
	addresses := []string{"10.0.0.1:6379", "[::1]:1", "db.example:65535"}
	if got, err := ParseOrder(Order("n", addresses)[2]); err != nil || !slices.Equal(got, addresses) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, list := range []string{"", "a", ":1", "a:0", "a:65536", "a:1,", strings.Repeat("a:1,", TargetsMax) + "a:1"} {
		if got, err := ParseOrder(orderPrefix + "n:" + list); err == nil {
			t.Errorf("%q is read as %q", list, got)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(everything)
	f.Add("settings=1f//x/ffffffff")
	f.Add("rehearse:n:a:1,[::1]:2")
	f.Fuzz(func(t *testing.T, text string) {
		if written := Parse(text).String(); Parse(written).String() != written {
			t.Errorf("%s changes when it is read again", written)
		}
		if addresses, err := ParseOrder(text); err == nil && len(addresses) > TargetsMax {
			t.Errorf("an order has %d addresses", len(addresses))
		}
	})
}
