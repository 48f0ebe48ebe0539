package report

import (
	"fmt"
	"strconv"
	"time"

	"valkey/frontend/session"
)

// Server is the section about the process.
func (r *Reading) Server() Section {
	return Section{Name: "server", Title: "Server", Rows: func(b []byte) []byte {
		r.facts = r.Host.Facts()
		return listeners(r, Rows(b, serverFields, r))
	}}
}

var serverFields = []Field[*Reading]{
	{"redis_version", Constant[*Reading](session.RedisVersion)},
	{"server_name", Constant[*Reading]("valkey")},
	{"valkey_version", func(r *Reading) any { return r.facts.Version }},
	{"valkey_release_stage", Constant[*Reading]("ga")},
	{"redis_git_sha1", Constant[*Reading]("00000000")},
	{"redis_git_dirty", Constant[*Reading](0)},
	{"redis_build_id", func(r *Reading) any { return r.facts.Build }},
	{"server_mode", func(r *Reading) any { return Unless(r.Config.ExtendedRedisCompatibility, r.facts.Mode) }},
	{"redis_mode", func(r *Reading) any { return Unless(!r.Config.ExtendedRedisCompatibility, r.facts.Mode) }},
	{"os", func(r *Reading) any { return r.facts.OS }},
	{"arch_bits", Constant[*Reading](strconv.IntSize)},
	{"monotonic_clock", Constant[*Reading]("POSIX clock_gettime")},
	{"multiplexing_api", Constant[*Reading]("epoll")},
	{"gcc_version", Constant[*Reading]("0.0.0")}, // what Valkey shows if it was not built with GCC
	{"process_id", func(r *Reading) any { return r.facts.PID }},
	{"process_supervised", func(r *Reading) any { return r.facts.Supervisor }},
	{"run_id", func(r *Reading) any { return r.facts.RunID }},
	{"tcp_port", func(r *Reading) any { return r.facts.Port }},
	{"server_time_usec", func(r *Reading) any { return r.Clocks().WallUs() }},
	{"uptime_in_seconds", func(r *Reading) any { return uptime(r) }},
	{"uptime_in_days", func(r *Reading) any { return uptime(r) / (24 * 3600) }},
	{"hz", func(r *Reading) any { return r.Config.Hz }},
	{"configured_hz", func(r *Reading) any { return r.Config.Hz }},
	{"clients_hz", func(r *Reading) any { return r.Config.Hz }},
	{"lru_clock", func(r *Reading) any { return r.Wall().Seconds() & (1<<24 - 1) }},
	{"executable", func(r *Reading) any { return r.facts.Executable }},
	{"config_file", func(r *Reading) any { return r.facts.ConfigFile }},
	{"io_threads_active", func(r *Reading) any { return activeLoops(r) > 1 }},
	{"availability_zone", func(r *Reading) any { return r.Config.AvailabilityZone }},
	{"shutdown_in_milliseconds", func(r *Reading) any {
		return Unless(r.facts.ShutdownMs == 0, r.facts.ShutdownMs.MsSince(r.Now()))
	}},
}

func uptime(r *Reading) int64 { return r.Now().MsSince(r.facts.StartedMs) / 1000 }

// listeners appends a line for each kind of socket that the server listens on.
func listeners(r *Reading, b []byte) []byte {
	for i, l := range r.facts.Listeners {
		b = fmt.Appendf(b, "listener%d:name=%s", i, l.Name)
		for _, bind := range l.Binds {
			b = appendText(append(b, ",bind="...), bind)
		}
		if l.Port != 0 {
			b = fmt.Appendf(b, ",port=%d", l.Port)
		}
		b = append(b, "\r\n"...)
	}
	return b
}

// CPU is the section about CPU time.
func (r *Reading) CPU() Section {
	return Section{Name: "cpu", Title: "CPU", Rows: func(b []byte) []byte {
		r.facts, r.usage = r.Host.Facts(), r.Host.Usage()
		return loopTimes(r, Rows(b, cpuFields, r))
	}}
}

var cpuFields = []Field[*Reading]{
	{"used_cpu_sys", func(r *Reading) any { return CPU(r.usage.CPU.System) }},
	{"used_cpu_user", func(r *Reading) any { return CPU(r.usage.CPU.User) }},
	{"used_cpu_sys_children", func(r *Reading) any { return CPU(r.usage.ChildrenCPU.System) }},
	{"used_cpu_user_children", func(r *Reading) any { return CPU(r.usage.ChildrenCPU.User) }},
	{"used_cpu_sys_main_thread", func(r *Reading) any { return CPU(r.usage.ThreadCPU.System) }},
	{"used_cpu_user_main_thread", func(r *Reading) any { return CPU(r.usage.ThreadCPU.User) }},
	{"used_active_time_main_thread", func(r *Reading) any { return CPU(loopTime(r, 0)) }},
}

// loopTimes appends a line with the busy time of each event loop other than the first.
func loopTimes(r *Reading, b []byte) []byte {
	for i := 1; i < r.facts.Loops; i++ {
		b = append(strconv.AppendInt(append(b, "used_active_time_io_thread_"...), int64(i), 10), ':')
		b = append(appendValue(b, CPU(loopTime(r, i))), "\r\n"...)
	}
	return b
}

func loopTime(r *Reading, i int) time.Duration {
	if i >= len(r.Stats.Loops) {
		return 0
	}
	return time.Duration(r.Stats.Loops[i].BusyNs)
}

// activeLoops counts the event loops that have run a command within the last latelyMs. The others are asleep.
func activeLoops(r *Reading) (n int) {
	for i := range r.Stats.Loops {
		if r.Now()-r.Stats.Loops[i].ActiveMs < latelyMs {
			n++
		}
	}
	return n
}

const latelyMs = 100
