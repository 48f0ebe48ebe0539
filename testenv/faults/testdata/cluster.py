"""redis-py's cluster client, for redispy.go.

Each line of the input is a request in JSON. It runs in a thread, and gets a line with its ID and the outcome.
"""

import concurrent.futures
import json
import logging
import os
import queue
import sys
import threading
import traceback

from redis.cluster import ClusterNode, RedisCluster
from redis.commands.core import Script
from redis.exceptions import MovedError

THREADS = int(os.environ["THREADS"])
SCRIPT = os.environ["SCRIPT"].encode()

ClusterNode.redis_connection = None  # The destructor of version 4.3 prints an error for a node without it.
logging.disable()  # The library logs every redirection.


def connect():
    addresses = [address.split(":") for address in os.environ["NODES"].split()]
    return RedisCluster(
        startup_nodes=[ClusterNode(host, int(port)) for host, port in addresses],
        password=os.environ["PASSWORD"],
        socket_timeout=float(os.environ["TIMEOUT_SECONDS"]),
    )


# Threads cannot share a client of version 4.3. When two get the same MOVED, it takes that primary for a replica for
# good, and raises IndexError once it knows no primary. That happens with any cluster.
idle_clients = queue.LifoQueue()
for _ in range(THREADS):
    idle_clients.put(connect())
printing = threading.Lock()


def increment_in(batch, keys):
    for key in keys:
        batch.incr(key)
    return {"Values": batch.execute()}


def transaction(client, request):
    """The cluster client of version 4.3 has no transactions. So this uses a node's client, and follows MOVED."""
    keys = request["Keys"]
    node = client.get_node_from_key(keys[0])
    for _ in range(client.RedisClusterRequestTTL):
        try:
            return increment_in(client.get_redis_connection(node).pipeline(transaction=True), keys)
        except MovedError as moved:
            node = client.get_node(moved.host, moved.port) or ClusterNode(moved.host, moved.port)
    raise RuntimeError("too many redirections")


def push(client, request):
    client.rpush(request["Keys"][0], request["Job"])
    return {}


def pop(client, request):
    popped = client.blpop(request["Keys"], request["WaitSeconds"])
    return {"Job": popped[1].decode()} if popped else {}


CALLS = {
    "incr": lambda client, request: {"Values": [client.incr(request["Keys"][0])]},
    "pipeline": lambda client, request: increment_in(client.pipeline(), request["Keys"]),
    "transaction": transaction,
    "script": lambda client, request: {"Values": Script(client, SCRIPT)(request["Keys"])},
    "push": push,
    "pop": pop,
}


def serve(request):
    client = idle_clients.get()
    try:
        outcome = CALLS[request["Call"]](client, request)
    except Exception as error:
        traceback.print_exc()
        outcome = {"Error": repr(error)}
    idle_clients.put(client)
    with printing:
        print(json.dumps({"ID": request["ID"], **outcome}), flush=True)


threads = concurrent.futures.ThreadPoolExecutor(THREADS)
for line in sys.stdin:
    threads.submit(serve, json.loads(line))
os._exit(0)  # A normal exit would wait for the calls that hang.
