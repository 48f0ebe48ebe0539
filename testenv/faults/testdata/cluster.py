"""redis-py's cluster client, for redispy.go.

Each line of the input is a request in JSON. It runs in a thread, and gets a line with its ID and the outcome.
"""

import concurrent.futures
import json
import logging
import os
import sys
import threading

from redis.cluster import ClusterNode, RedisCluster
from redis.commands.core import Script
from redis.exceptions import MovedError

THREADS_MAX = 64

ClusterNode.redis_connection = None  # The destructor of version 4.3 prints an error for a node without it.
logging.disable()  # The library logs every redirection.

nodes = [ClusterNode(host, int(port)) for host, port in (address.split(":") for address in os.environ["NODES"].split())]
client = RedisCluster(
    startup_nodes=nodes, password=os.environ["PASSWORD"], socket_timeout=float(os.environ["TIMEOUT_SECONDS"])
)
increment_script = Script(client, os.environ["SCRIPT"].encode())
printing = threading.Lock()


def increment_in(batch, keys):
    for key in keys:
        batch.incr(key)
    return {"Values": batch.execute()}


def transaction(request):
    """The cluster client of version 4.3 has no transactions. So this uses a node's client, and follows MOVED."""
    keys = request["Keys"]
    node = client.get_node_from_key(keys[0])
    for _ in range(client.RedisClusterRequestTTL):
        try:
            return increment_in(client.get_redis_connection(node).pipeline(transaction=True), keys)
        except MovedError as moved:
            node = client.get_node(moved.host, moved.port) or ClusterNode(moved.host, moved.port)
    raise RuntimeError("too many redirections")


def push(request):
    client.rpush(request["Keys"][0], request["Job"])
    return {}


def pop(request):
    popped = client.blpop(request["Keys"], request["WaitSeconds"])
    return {"Job": popped[1].decode()} if popped else {}


CALLS = {
    "incr": lambda request: {"Values": [client.incr(request["Keys"][0])]},
    "pipeline": lambda request: increment_in(client.pipeline(), request["Keys"]),
    "transaction": transaction,
    "script": lambda request: {"Values": increment_script(request["Keys"])},
    "push": push,
    "pop": pop,
}


def serve(request):
    try:
        outcome = CALLS[request["Call"]](request)
    except Exception as error:
        outcome = {"Error": repr(error)}
    with printing:
        print(json.dumps({"ID": request["ID"], **outcome}), flush=True)


threads = concurrent.futures.ThreadPoolExecutor(THREADS_MAX)
for line in sys.stdin:
    threads.submit(serve, json.loads(line))
os._exit(0)  # A normal exit would wait for the calls that hang.
