package shell

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
)

func TestFindGroups(t *testing.T) {
	const (
		v1     = "35 31 0:32 / /cg/memory rw,relatime shared:9 - cgroup cgroup rw,memory\n"
		docker = "35 31 0:32 /docker/1f /cg/memory ro - cgroup cgroup rw,cpu,memory\n"
		v2     = "30 23 0:26 / /cg\\040two rw - cgroup2 cgroup2 rw,nsdelegate\n"
		others = "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n36 31 0:33 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n"
	)
	for name, test := range map[string]struct {
		membership, mountinfo string
		want                  []string
	}{
		"version 2":           {"0::/a/b:c\n", others + v2, []string{"/cg two/a/b:c", "/cg two/a", "/cg two"}},
		"in a namespace":      {"0::/\n", v2, []string{"/cg two"}},
		"outside of it":       {"0::/../a\n", v2, nil},
		"both versions":       {"4:memory:/a\n0::/b\n", v2 + others + v1, []string{"/cg/memory/a", "/cg/memory"}},
		"a mounted subtree":   {"4:cpu,memory:/docker/1f\n", docker, []string{"/cg/memory"}},
		"a similar name":      {"4:cpu,memory:/docker/1f0\n", docker, nil},
		"nothing is mounted":  {"0::/a\n", others, nil},
		"nothing can be read": {"", v2, nil},
	} {
		var got []string
		for _, g := range findGroups(test.membership, findMounts(test.mountinfo)) {
			got = append(got, g.dir)
		}
		if !slices.Equal(got, test.want) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestRoomOfAGroup(t *testing.T) {
	const stat = "anon 5\ninactive_file 100\nactive_file 20\nslab_reclaimable 3\n" +
		"total_inactive_file 200\ntotal_active_file 40\n"
	for _, test := range []struct {
		files  *cgroupFiles
		limits []string
		want   room
	}{
		{&cgroupV2, []string{"1000\n", "max\n"}, room{1000, 223}},
		{&cgroupV2, []string{"max\n", "1000\n"}, room{1000, 223}},
		{&cgroupV2, []string{"2000\n", "700\n"}, room{700, -77}},
		{&cgroupV2, []string{"1000\n", "2000\n"}, room{1000, 223}},
		{&cgroupV1, []string{"1000\n", ""}, room{1000, 340}},
		{&cgroupV2, []string{"max\n", "max\n"}, unlimited},
		{&cgroupV1, []string{"9223372036854771712\n", ""}, unlimited},
	} {
		g := memoryGroup{t.TempDir(), test.files}
		for name, text := range map[string]string{
			g.files.limits[0]: test.limits[0], "memory.high": test.limits[1], g.files.usage: "900\n", "memory.stat": stat,
		} {
			if err := os.WriteFile(filepath.Join(g.dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := g.room(unlimited.free); got != test.want {
			t.Errorf("%s of %q: %+v", g.files.limits, test.limits, got)
		}
	}
}

// TestGrantsStayWithinTheRoom takes memory in steps until it is refused. It checks that the limit holds, and that the
// system's figures are read only occasionally.
func TestGrantsStayWithinTheRoom(t *testing.T) {
	const limit, step = 256 << 20, 64 << 10
	var h Headroom
	taken, readings := 0, 0
	read := func() room {
		readings++
		return room{limit, limit - taken}
	}
	for h.grant(&h.heapCredit, step, read) {
		taken += step
	}
	if left := limit - taken; left < reserveMin || left > limit/16 || readings > 100 || !h.Age() {
		t.Errorf("%d bytes are left after %d readings", left, readings)
	}
}

func TestKernelCachesOfVersion1AreRoom(t *testing.T) {
	g := memoryGroup{t.TempDir(), &cgroupV1}
	for name, n := range map[string]int{g.files.limits[0]: 64 << 20, g.files.usage: 64 << 20, g.files.kernel: 40 << 20} {
		if err := os.WriteFile(filepath.Join(g.dir, name), []byte(strconv.Itoa(n)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := g.room(unlimited.free).free; got != 35<<20-descriptorSlots()*kernelPerDescriptor || got == 35<<20 {
		t.Errorf("%d bytes are free", got)
	}
}
