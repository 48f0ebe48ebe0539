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

// cgroupFiles are the file and row names under which one version of cgroups reports memory.
type cgroupFiles struct {
	// limits are the files with the limits at which the kernel kills or throttles.
	limits []string
	// usage is the file with the current usage.
	usage string
	// reclaimable are the rows of memory.stat for memory that the kernel frees before it kills.
	reclaimable []string
	// kernel is the file with the group's total kernel memory. It is set only for version 1, which has no row for the
	// reclaimable part.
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

// memoryGroups returns the process's cgroup and its visible ancestors. A process can be moved, so they are not cached.
func memoryGroups() []memoryGroup {
	membership, _ := os.ReadFile("/proc/self/cgroup") // Without the file there are no groups.
	return findGroups(string(membership), cgroupMounts())
}

// findGroups parses membership, the text of /proc/self/cgroup. It uses version 1 if a line names the memory controller,
// and otherwise version 2.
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

// cgroupMount is a mount that shows the cgroup path root at the directory dir.
type cgroupMount struct {
	root, dir string
	files     *cgroupFiles
}

// cgroupMounts returns the cgroup mounts. They are read only once, since a host may have thousands of mounts.
var cgroupMounts = sync.OnceValue(func() []cgroupMount {
	text, _ := os.ReadFile("/proc/self/mountinfo") // Without the file there are no mounts.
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

// room returns the group's limit and free memory. memory.stat is slow to read, so reclaimable memory is counted only if
// fewer than enough bytes are free without it.
func (g memoryGroup) room(enough int) room {
	limit := unlimited.limit
	for _, file := range g.files.limits {
		if n, limited := g.number(file); limited { // "max" does not parse, and means no limit
			limit = min(limit, n)
		}
	}
	if limit == unlimited.limit {
		return unlimited
	}
	usage, _ := g.number(g.files.usage)
	if limit-usage < enough {
		stat, _ := os.ReadFile(path.Join(g.dir, "memory.stat")) // Without the file nothing counts as reclaimable.
		for _, row := range g.files.reclaimable {
			usage -= figure(stat, row)
		}
		usage -= g.kernelCaches(limit)
	}
	return room{limit, limit - usage}
}

// The kernel cannot reclaim stacks, sockets and page tables. They are estimated as kernelFixed bytes, plus
// 1/kernelFixedParts of the limit, plus kernelPerDescriptor bytes for each slot in the descriptor table.
const (
	kernelFixed         = 4 << 20
	kernelFixedParts    = 64
	kernelPerDescriptor = 4 << 10
)

// kernelCaches estimates the size of the kernel's dentry and inode caches, where memory.stat does not show it.
func (g memoryGroup) kernelCaches(limit int) int {
	if g.files.kernel == "" {
		return 0
	}
	all, _ := g.number(g.files.kernel)
	return max(all-kernelFixed-limit/kernelFixedParts-descriptorSlots()*kernelPerDescriptor, 0)
}

// descriptorSlots returns the size of the process's descriptor table, which is cheaper to get than the number of open
// descriptors.
func descriptorSlots() int {
	status, _ := os.ReadFile("/proc/self/status") // Without the file the result is 0.
	return figure(status, "FDSize:")
}

func (g memoryGroup) number(file string) (n int, ok bool) {
	text, _ := os.ReadFile(path.Join(g.dir, file)) // a root group has no such file
	n, err := strconv.Atoi(string(bytes.TrimSpace(text)))
	return n, err == nil
}

// figure returns the number in the row of table, a file such as /proc/meminfo, that begins with name, or 0 if there is
// no such row.
func figure(table []byte, name string) int {
	for line := range bytes.Lines(table) {
		if rest, ok := bytes.CutPrefix(line, []byte(name)); ok {
			n, _ := strconv.Atoi(string(bytes.Trim(rest, " \t\nkB")))
			return n
		}
	}
	return 0
}
