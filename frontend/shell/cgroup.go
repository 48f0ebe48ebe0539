package shell

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// cgroupFiles are the names under which a version of cgroups reports memory.
type cgroupFiles struct {
	limits      []string // files: where the kernel kills, and where it begins to throttle
	usage       string   // file
	reclaimable []string // rows of memory.stat: what the kernel frees before it kills
	// kernel is the file with all of the kernel's memory, where no row tells the reclaimable part of it.
	kernel string
}

var (
	cgroupV1 = cgroupFiles{
		limits: []string{"memory.limit_in_bytes"}, usage: "memory.usage_in_bytes", kernel: "memory.kmem.usage_in_bytes",
		reclaimable: []string{"total_inactive_file ", "total_active_file "},
	}
	cgroupV2 = cgroupFiles{
		limits: []string{"memory.max", "memory.high"}, usage: "memory.current",
		reclaimable: []string{"inactive_file ", "active_file ", "slab_reclaimable "},
	}
)

// memoryGroup is the folder of a cgroup that may limit the process's memory.
type memoryGroup struct {
	dir   string
	files *cgroupFiles
}

// memoryGroups returns the process's cgroup and its visible ancestors. A process can be moved, so they are not kept.
func memoryGroups() []memoryGroup {
	membership, _ := os.ReadFile("/proc/self/cgroup") // without it there are no groups
	return findGroups(string(membership), cgroupMounts())
}

// findGroups reads the text of /proc/self/cgroup. Version 1 has the memory controller if it names it.
func findGroups(membership string, mounts []cgroupMount) (groups []memoryGroup) {
	own, files := "", &cgroupV2
	for line := range strings.Lines(membership) {
		f := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3)
		switch {
		case len(f) < 3:
		case slices.Contains(strings.Split(f[1], ","), "memory"):
			own, files = f[2], &cgroupV1
		case f[1] == "" && files == &cgroupV2:
			own = f[2]
		}
	}
	for _, m := range mounts {
		below, inside := strings.CutPrefix(own+"/", strings.TrimSuffix(m.root, "/")+"/")
		if own == "" || m.files != files || !inside || strings.HasPrefix(below, "../") {
			continue
		}
		for below = path.Clean("/" + below); below != "/"; below = path.Dir(below) {
			groups = append(groups, memoryGroup{path.Join(m.dir, below), files})
		}
		return append(groups, memoryGroup{m.dir, files})
	}
	return nil
}

// cgroupMount says that the group root can be seen at dir.
type cgroupMount struct {
	root, dir string
	files     *cgroupFiles
}

// cgroupMounts are read once: a host may have thousands of mounts.
var cgroupMounts = sync.OnceValue(func() []cgroupMount {
	text, _ := os.ReadFile("/proc/self/mountinfo") // without it there are none
	return findMounts(string(text))
})

// findMounts reads the text of /proc/self/mountinfo.
func findMounts(mountinfo string) (mounts []cgroupMount) {
	const rootField, dirField, optionsField = 3, 4, 2
	unescape := strings.NewReplacer(`\040`, " ", `\011`, "\t", `\012`, "\n", `\134`, `\`).Replace
	for line := range strings.Lines(mountinfo) {
		before, after, _ := strings.Cut(line, " - ")
		place, system := strings.Fields(before), strings.Fields(after)
		if len(place) <= dirField || len(system) <= optionsField {
			continue
		}
		m := cgroupMount{unescape(place[rootField]), unescape(place[dirField]), &cgroupV2}
		if system[0] == "cgroup" && slices.Contains(strings.Split(system[optionsField], ","), "memory") {
			m.files = &cgroupV1
		} else if system[0] != "cgroup2" {
			continue
		}
		mounts = append(mounts, m)
	}
	return mounts
}

// room reads a group's figures. Its statistics are slow to read, and are skipped if it has enough free without them.
func (g memoryGroup) room(enough int) room {
	limit := unlimited.limit
	for _, file := range g.files.limits {
		if n, limited := g.number(file); limited { // "max" is no number
			limit = min(limit, n)
		}
	}
	if limit == unlimited.limit {
		return unlimited
	}
	usage, _ := g.number(g.files.usage)
	if limit-usage < enough {
		stat, _ := os.ReadFile(path.Join(g.dir, "memory.stat")) // without it nothing counts as reclaimable
		for _, row := range g.files.reclaimable {
			usage -= figure(stat, row)
		}
		usage -= g.kernelCaches(limit)
	}
	return room{limit, limit - usage}
}

// The kernel cannot give up stacks, sockets and page tables. They are taken to be kernelFixed bytes, one part in
// kernelFixedParts of the limit, and kernelPerDescriptor bytes for each slot in the table of descriptors.
const (
	kernelFixed         = 4 << 20
	kernelFixedParts    = 64
	kernelPerDescriptor = 4 << 10
)

// kernelCaches estimates the bytes in the kernel's caches of names and inodes that memory.stat does not show.
func (g memoryGroup) kernelCaches(limit int) int {
	if g.files.kernel == "" {
		return 0
	}
	all, _ := g.number(g.files.kernel)
	return max(all-kernelFixed-limit/kernelFixedParts-descriptorSlots()*kernelPerDescriptor, 0)
}

// descriptorSlots returns the size of the process's table of descriptors, which is cheaper to learn than their number.
func descriptorSlots() int {
	status, _ := os.ReadFile("/proc/self/status") // without it there are none
	return figure(status, "FDSize:")
}

func (g memoryGroup) number(file string) (n int, ok bool) {
	text, _ := os.ReadFile(path.Join(g.dir, file)) // a root group has no such file
	n, err := strconv.Atoi(string(bytes.TrimSpace(text)))
	return n, err == nil
}

// figure returns the number in the row of a kernel's table that begins with a name; 0 if there is none.
func figure(table []byte, name string) int {
	for line := range bytes.Lines(table) {
		if rest, ok := bytes.CutPrefix(line, []byte(name)); ok {
			n, _ := strconv.Atoi(string(bytes.Trim(rest, " \t\nkB")))
			return n
		}
	}
	return 0
}
