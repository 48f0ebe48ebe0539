"""Decides whether a front port gets --cluster, with which it listens on a port for each shard."""

import os
import tempfile

from system import Failure, run

TOO_OLD = "needs packages newer than release 0.8.0"


def knows_clusters(program):
    """A program that has yet to be installed gets the benefit of the doubt."""
    return not os.path.exists(program) or "--cluster" in run(program, "--help")


def check_front_package(folder):
    """Refuses packages whose front port cannot serve several shards, before they are installed."""
    with tempfile.TemporaryDirectory(dir=folder) as root:  # /tmp may allow no programs.
        run("dpkg-deb", "--extract", f"{folder}/valkey-sentinel.deb", root)
        if not knows_clusters(f"{root}/usr/bin/valkey-sentinel"):
            raise Failure(f"the front port of several shards {TOO_OLD}")


class FrontCluster:
    """options are those of the front port, and program is the path of valkey-sentinel.

    A cluster of one shard also serves a plain front port. So an obstacle stops the run only if there are more.
    """

    def __init__(self, is_cluster, shards, options, program):
        self.is_cluster = is_cluster
        self.shards = int(shards)
        self.options = options
        self.program = program

    def obstacle(self, judge_program=True):
        """Returns why the front port cannot have the option, or an empty text."""
        if "unixsocket" in self.options:
            return "cannot have --unixsocket, so move its clients to the port and remove that option"
        if "keep-sessions" not in self.options:
            return "needs --keep-sessions, so add that to valkey_front_options"
        if judge_program and not knows_clusters(self.program):
            return TOO_OLD
        return ""

    def is_served(self):
        return self.is_cluster and not self.obstacle()

    def check(self, judge_program):
        """Returns warnings. The installed program is not judged if other packages are about to replace it."""
        obstacle = self.obstacle(judge_program) if self.is_cluster else ""
        if not obstacle:
            return []
        if self.shards > 1:
            raise Failure(f"the front port of several shards {obstacle}")
        return [f"The front port can serve only one shard, and cluster clients bypass it. For more it {obstacle}."]
