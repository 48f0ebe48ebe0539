"""Refuses a front port whose ports collide with others on this machine. With --cluster it takes one for each shard."""

import contextlib
import errno
import glob
import os
import socket

from frontfile import FrontFile
from system import Failure, read

FILES = ["/etc/valkey/front-*.env", "/etc/valkey-front/front-*.env"]
PORT_MAX = 65535
LISTENING = "0A"  # A state in /proc/net/tcp.


def number(options, name):
    text = options.get(name, "").strip("\"'")
    return int(text) if text.isdecimal() else None


def other_front_ports(own_path):
    """Returns the options in the other front ports' files, by path."""
    paths = [path for pattern in FILES for path in glob.glob(pattern) if path != own_path]
    return {path: FrontFile(read(path)).options() for path in paths}


def sockets_of(unit):
    """Returns the targets of the file descriptors in a unit's processes, such as socket:[123]."""
    found = set()
    for process in glob.glob("/proc/[0-9]*"):
        with contextlib.suppress(OSError):  # Processes and descriptors come and go.
            if f"/{unit}\n" not in read(f"{process}/cgroup"):
                continue
            for descriptor in glob.glob(f"{process}/fd/*"):
                with contextlib.suppress(OSError):
                    found.add(os.readlink(descriptor))
    return found


def ports_of(unit):
    """Returns the ports on which a unit listens."""
    sockets, ports = sockets_of(unit), set()
    for table in "/proc/net/tcp", "/proc/net/tcp6":
        for line in read(table).splitlines()[1:]:
            fields = line.split()
            if fields[3] == LISTENING and f"socket:[{fields[9]}]" in sockets:
                ports.add(int(fields[1].rpartition(":")[2], 16))
    return ports


def is_in_use(address, port):
    """Binds without listening, which keeps no one else from the port."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as trial:
            trial.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            trial.bind((address, port))
    except OSError as error:
        return error.errno == errno.EADDRINUSE
    return False


def addresses(options):
    return set(options.get("bind", "127.0.0.1").strip("\"'").split(","))


def may_meet(options, other):
    """Tells whether two front ports listen on a common address."""
    ours, theirs = addresses(options), addresses(other)
    return bool(ours & theirs or (ours | theirs) & {"0.0.0.0", "::"})


def refuse_collisions(front, options, shards, reserved):
    """front is a FrontPort that is to have options. reserved says what the variables have given further ports to."""
    others = other_front_ports(front.path)
    first = number(options, "port")
    has_range = int(shards) > 1 or any("cluster" in each for each in [options, *others.values()])
    if first is None or not has_range:
        return
    ports = range(first, first + int(shards))
    needs = f"the ports {first}-{ports[-1]}, one for each shard" if len(ports) > 1 else f"port {first}"
    if ports[-1] > PORT_MAX:
        raise Failure(f"the front port needs {needs}: lower valkey_front_port")
    owners = {**reserved, number(options, "http-port"): "its own --http-port"}
    for path, other in others.items():
        if may_meet(options, other):
            owners[number(other, "port")] = f"the --port in {path}"
            owners[number(other, "http-port")] = f"the --http-port in {path}"
    # Only the sockets tell how many ports the front port of another cluster has.
    in_use = {port for port in ports if any(is_in_use(address, port) for address in addresses(options))}
    for port in in_use - ports_of(front.unit):
        owners.setdefault(port, "in use by another program or front port")
    collisions = [f"{port} is {owners[port]}" for port in ports if port in owners]
    if collisions:
        raise Failure(f"the front port needs {needs}, but {', and '.join(collisions)}. "
                      "Move one of them, and leave room above valkey_front_port for later shards")
