"""Finds what would make the first full sync from an old server fail, since each attempt forks that server."""

import os
import re
import time

from system import Failure, read

MIB = 1 << 20
UNITS = {"": 1, "b": 1, "k": 10**3, "kb": 1 << 10, "m": 10**6, "mb": MIB, "g": 10**9, "gb": 1 << 30}
DATABASES = 16
# A full sync of three replicas at once is hardly faster, so a limit that is too low at this speed is too low.
SYNC_BYTES_PER_SECOND = 100 * MIB
# Below this multiple of the estimate, a limit is worth a warning.
LIMIT_MARGIN = 5
SAMPLE_SECONDS = 2
SCAN_SECONDS = 20

CORE_TYPES = {"string", "list", "set", "zset", "hash", "stream", "none"}
# The types that the built-in modules load, each with the names of its module in valkey_modules.
MODULE_TYPES = {
    "ReJSON-RL": ["json", "libjson.so", "rejson.so", "librejson.so"],
    "bloomfltr": ["bf", "libvalkey_bloom.so", "redisbloom.so"],
}
# Returns the next cursor and the types of about 1,000 keys. No key's name has to pass through this program.
TYPES_SCRIPT = """redis.call('SELECT', ARGV[1])
local page, seen = redis.call('SCAN', ARGV[2], 'COUNT', 1000), {}
local reply = {page[1]}
for _, key in ipairs(page[2]) do
  local kind = redis.call('TYPE', key).ok
  if not seen[kind] then seen[kind], reply[#reply + 1] = true, kind end
end
return reply"""


def to_bytes(size):
    """Returns 0 for a malformed size, which the server refuses later."""
    found = re.fullmatch(r"(\d+)([kmg]?b?)", size.lower())
    return int(found[1]) * UNITS[found[2]] if found else 0


def machine_memory():
    total = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    limit = read("/sys/fs/cgroup/memory.max").strip()  # Only a container has this file.
    return min(total, int(limit)) if limit.isdigit() else total


def mib(size):
    return f"{size / MIB:,.1f} MiB"


class FirstSync:
    """old is an OldServer that has passed its check, and settings are those of this machine's server."""

    def __init__(self, old, settings):
        self.old = old
        self.settings = settings
        self.info = old.info()
        self.databases = sorted(int(key[2:]) for key in self.info if re.fullmatch(r"db\d+", key))
        self.data_bytes = int(self.info.get("used_memory_dataset", 0))
        self.obstacles, self.warnings = [], []

    def check(self, force):
        """Returns the warnings. With force, the obstacles are among them."""
        if not self.info:
            return [f"{self.old.title} refuses INFO, so nothing shows whether the fleet can hold its data."]
        self.check_databases()
        self.check_modules()
        self.check_memory()
        self.check_output_limit()
        self.check_confirmations()
        if self.obstacles and not force:
            raise Failure("\n".join([f"the first full sync from {self.old.title} would fail:", *self.obstacles,
                                     "To try it all the same, run with -e valkey_move_force=true."]))
        return self.obstacles + self.warnings

    def check_databases(self):
        own = to_bytes(self.settings.get("databases", "")) or DATABASES
        needed = self.databases[-1] + 1 if self.databases else 1
        theirs = int(self.old.directive("databases") or needed)
        remedy = f"put databases: {theirs} into valkey_config."
        if needed > own:
            self.obstacles.append(f"It has keys in database {needed - 1}, and the fleet has {own} databases: {remedy}")
        elif theirs > own:
            self.warnings.append(f"The old server has {theirs} databases, and the fleet {own}. If applications use the "
                                 f"others, {remedy}")

    def check_modules(self):
        """A module counts only by its keys, since Redis 8 loads several that most never use."""
        modules = self.old.reply("MODULE", "LIST")
        if isinstance(modules, list) and all(module[1] == "lua" for module in modules):
            return
        loaded = self.settings.get("loadmodule", "").split()
        names = {os.path.basename(module).lower() for module in loaded}
        for kind in sorted(self.types() - CORE_TYPES):
            if kind in MODULE_TYPES and not names.intersection(MODULE_TYPES[kind]):
                self.obstacles.append(f"It has keys of the type {kind}: add {MODULE_TYPES[kind][0]} to valkey_modules.")
            elif kind not in MODULE_TYPES and not any("/" in module for module in loaded):
                self.obstacles.append(f"It has keys of the type {kind}, which none of the fleet's modules loads: "
                                      f"delete or convert them. SCAN 0 TYPE {kind} begins to list them.")

    def types(self):
        found, deadline = set(), time.monotonic() + SCAN_SECONDS
        for database in self.databases:
            cursor = None
            while cursor != "0":
                reply = self.old.reply("EVAL", TYPES_SCRIPT, "0", str(database), cursor or "0")
                if not isinstance(reply, list) or time.monotonic() > deadline:
                    self.warnings.append("Not all keys of the old server could be examined. If some belong to a "
                                         "module, the fleet needs that in valkey_modules.")
                    return found
                cursor = reply[0]
                found.update(reply[1:])
        return found

    def check_memory(self):
        memory, maxmemory = machine_memory(), to_bytes(self.settings.get("maxmemory", "0"))
        if self.data_bytes > memory:
            self.obstacles.append(f"It has {mib(self.data_bytes)} of data, and this machine {mib(memory)} of memory.")
        if 0 < maxmemory < self.data_bytes:
            self.warnings.append(f"The old server has {mib(self.data_bytes)} of data: raise maxmemory in valkey_config "
                                 "before the cut-over.")

    def check_output_limit(self):
        """The primary holds a replica's stream until that has loaded the snapshot, and drops it at the limit."""
        limits = self.old.directive("client-output-buffer-limit") or ""
        found = re.search(r"(?:slave|replica) (\d+) (\d+) (\d+)", limits)
        if not found:
            self.warnings.append("The old server does not tell its client-output-buffer-limit, which has to hold the "
                                 "writes that it takes during a full sync.")
            return
        hard, soft, soft_seconds = map(int, found.groups())
        if self.info.get("redis_version", "").split(".")[0] not in ("4", "5", "6"):
            hard = hard and max(hard, int(self.info.get("repl_backlog_size", 0)))  # Later versions raise it so far.
        rate, is_exact = self.write_rate()
        seconds = max(1, self.data_bytes / SYNC_BYTES_PER_SECOND)

        def exceeds(duration):
            return 0 < hard < rate * duration or 0 < soft < rate * (duration - soft_seconds)

        if exceeds(LIMIT_MARGIN * seconds):
            enough = int(max(2 * LIMIT_MARGIN * rate * seconds, hard) / MIB) + 1
            findings = self.obstacles if is_exact and exceeds(seconds) else self.warnings
            findings.append(f"The old server takes about {mib(rate)} of writes a second, and its limit for a replica "
                            f"is too low for those of a full sync. If it has the memory, send it: CONFIG SET "
                            f'client-output-buffer-limit "replica {enough}mb 0 0"')

    def check_confirmations(self):
        """Any replica confirms writes, but the old side's failover keeps only those that its own replicas have."""
        waits = {"cmdstat_wait", "cmdstat_waitaof"}.intersection(self.old.info("commandstats"))
        if int(self.info.get("connected_slaves", 0)) and (waits or "min_slaves_good_slaves" in self.info):
            self.warnings.append("The old server will count the fleet's servers for WAIT and min-replicas-to-write, "
                                 "and a failover of the old side loses the writes that only they have confirmed. If "
                                 "you rely on those numbers, raise them as docs/guide/move.md says.")

    def write_rate(self):
        """Returns bytes a second, and whether they are exact. A server without a backlog counts only all its input."""
        before, began = self.old.info(), time.monotonic()
        time.sleep(SAMPLE_SECONDS)
        after = self.old.info() or before

        def rate(field):
            return (int(after.get(field, 0)) - int(before.get(field, after.get(field, 0)))) / (time.monotonic() - began)

        if before.get("repl_backlog_active") == "1":
            return rate("master_repl_offset"), True
        return rate("total_net_input_bytes") if rate("rdb_changes_since_last_save") else 0, False
