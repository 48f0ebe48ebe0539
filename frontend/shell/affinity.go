package shell

import (
	"errors"
	"fmt"
	"runtime"
	"strconv"
	"strings"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"

	"valkey/configs"
	"valkey/frontend/netloop"
)

// cpusMax is how many CPUs a unix.CPUSet holds.
const cpusMax = 1024

// affinity returns the CPUs of server-cpulist and bio-cpulist, or nil if neither is set. As in Valkey, an unusable list
// does not prevent startup.
func affinity(log zerolog.Logger, c *configs.Config) *netloop.Affinity {
	if c.ServerCpulist == "" && c.BioCpulist == "" {
		return nil
	}
	inherited, allowed, err := usableCPUs()
	if err != nil {
		log.Warn().Err(err).Msg("No thread is pinned: the process may not set its CPU affinity")
		return nil
	}
	cpusOf := func(directive, list string) unix.CPUSet {
		if list == "" {
			return inherited
		}
		cpus, err := parseCPUs(list, &allowed)
		if err != nil {
			log.Warn().Err(err).Str("directive", directive).Msg("A list of CPUs is ignored")
			return inherited
		}
		return cpus
	}
	return &netloop.Affinity{
		Loops: cpusOf("server-cpulist", c.ServerCpulist), Others: cpusOf("bio-cpulist", c.BioCpulist),
	}
}

// usableCPUs returns the CPUs that the process has inherited, and all that it may request. The latter include CPUs set
// aside with isolcpus or systemd's CPUAffinity. The only way to learn them is to request all CPUs and see which the
// kernel grants.
func usableCPUs() (inherited, allowed unix.CPUSet, err error) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err = unix.SchedGetaffinity(0, &inherited); err != nil {
		return inherited, allowed, err
	}
	allowed.Fill()
	if err = unix.SchedSetaffinity(0, &allowed); err != nil {
		return inherited, allowed, err
	}
	err = errors.Join(unix.SchedGetaffinity(0, &allowed), unix.SchedSetaffinity(0, &inherited))
	return inherited, allowed, err
}

// parseCPUs reads a list in the form of taskset, such as 0,2-3,8-15:2, and keeps the CPUs that are allowed.
func parseCPUs(list string, allowed *unix.CPUSet) (cpus unix.CPUSet, err error) {
	for item := range strings.SplitSeq(list, ",") {
		first, last, step, ok := parseCPURange(strings.TrimSpace(item))
		if !ok {
			return cpus, fmt.Errorf("%q is not a CPU, a range such as 0-3, or a range with a step such as 0-7:2", item)
		}
		for cpu := first; cpu <= min(last, cpusMax-1); cpu += step {
			if allowed.IsSet(cpu) {
				cpus.Set(cpu)
			}
		}
	}
	if cpus.Count() == 0 {
		return cpus, errors.New("this process may use none of those CPUs")
	}
	return cpus, nil
}

func parseCPURange(text string) (first, last, step int, ok bool) {
	ok = true
	number := func(digits string) int {
		n, err := strconv.ParseUint(digits, 10, 16)
		ok = ok && err == nil
		return int(n)
	}
	from, rest, isRange := strings.Cut(text, "-")
	to, stride, hasStep := strings.Cut(rest, ":")
	first, step = number(from), 1
	last = first
	if isRange {
		last = number(to)
	}
	if hasStep {
		step = number(stride)
	}
	return first, last, step, ok && first <= last && step > 0
}
