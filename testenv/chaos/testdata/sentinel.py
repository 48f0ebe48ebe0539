"""redis-py's Sentinel client at its defaults. Each line of the input is a pipeline, and gets a line with the error of each
command (empty for none), or with one error for all."""
import json
import signal
import sys

from redis.sentinel import Sentinel

sentinels = [(host, int(port)) for host, port in (a.split(":") for a in sys.argv[1].split(","))]
client = Sentinel(sentinels).master_for(sys.argv[2])
waiting = False


def interrupt(*_):
    """The harness ends a wait for a machine that has disappeared."""
    if waiting:
        raise ConnectionAbortedError("interrupted")


signal.signal(signal.SIGUSR1, interrupt)

for line in sys.stdin:
    pipeline = client.pipeline(transaction=False)
    for command in json.loads(line):
        pipeline.execute_command(*command)
    try:
        waiting = True
        answer = {"reply": [str(r) if isinstance(r, Exception) else "" for r in pipeline.execute(raise_on_error=False)]}
    except Exception as e:  # whatever it is, the outcome is unknown
        answer = {"error": repr(e)}
    waiting = False
    print(json.dumps(answer), flush=True)
