# Appends on the primary and reads from a replica through redis-py, in the protocol of traffic.RedisPy.
#
# arguments: the primary's name, user, password, and the addresses of the sentinels

import json
import sys

import redis.sentinel

name, user, password, *addresses = sys.argv[1:]
login = {"username": user, "password": password, "socket_timeout": 1}
sentinel = redis.sentinel.Sentinel([a.split(":") for a in addresses], sentinel_kwargs=login, **login)
primary = sentinel.master_for(name, client_name="redis-py")
replica = sentinel.slave_for(name, client_name="redis-py")

for line in sys.stdin:
    [command] = json.loads(line)
    client = primary if command[0] == "APPEND" else replica
    try:
        answer = {"reply": client.execute_command(*command)}
    except redis.exceptions.RedisError as e:
        answer = {"error": repr(e)}
    print(json.dumps(answer), flush=True)
