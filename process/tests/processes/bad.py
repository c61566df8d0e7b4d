"""An echo node without a library that makes the mistake which its argument names."""

from __future__ import annotations

import json
import os
import sys
import time
from typing import Any

mistake = sys.argv[1]


def send(dest: str, **body: Any) -> None:
    print(json.dumps({"src": line["dest"], "dest": dest, "body": body}), flush=True)


def answer(client: str, request: dict[str, Any]) -> None:
    reply = {"type": "echo_ok", "in_reply_to": request["msg_id"], "echo": request["echo"]}
    if mistake == "exits":
        sys.exit("out of ideas")
    elif mistake == "panics":
        sys.exit("log\n" * 20 + f"panic: no map at {id(request):#x}" + "\nframe" * 20)
    elif mistake == "half-line":
        os.write(1, b'{"src":')
        time.sleep(60)
    elif mistake == "hangs" and request["msg_id"] > 1:
        time.sleep(60)
    elif mistake == "nonsense":
        print("hello \x1b[31m")
    elif mistake == "bytes":
        os.write(1, b"\xff\xfe\n")
    elif mistake == "gigabyte":
        for _ in range(1024):
            sys.stdout.write("x" * 2**20)
    elif mistake == "twice":
        send(client, **reply)
    elif mistake == "stranger":
        send("n9", type="hello")
    elif mistake == "wrong-id":
        reply["in_reply_to"] += 100
    elif mistake == "malformed":
        del reply["echo"]
    elif mistake == "log-file":
        os.close(os.open(__file__ + ".log", os.O_CREAT))
    elif mistake.startswith("say "):
        print(mistake, file=sys.stderr)
    elif mistake == "polls":
        send("lin-tso", type="ts", msg_id=1)
    elif mistake == "clock":
        send("orrery", type="note", name="now", nanos=time.time_ns())
    send(client, **reply)


def initialize(request: dict[str, Any]) -> None:
    reply = {"type": "init_ok", "in_reply_to": 1, "turns": turns}
    changes: dict[str, dict[str, Any]] = {
        "repeats-init": {**request, **reply},
        "init-type": {"type": "ok"},
        "init-id": {"in_reply_to": 0},
    }
    if turns and mistake == "strict":
        sys.exit("unknown key")
    elif turns and mistake == "complains":
        print("unknown key", flush=True)
    elif mistake != "no-init" and not (turns and mistake == "skips"):
        send(line["src"], **{**reply, **changes.get(mistake, {})})


for line in map(json.loads, sys.stdin):
    if line["body"]["type"] == "init":
        turns = line["body"].get("turns")
        initialize(line["body"])
        continue
    if line["src"] == "lin-tso":
        send("lin-tso", type="ts", msg_id=1)
    else:
        answer(line["src"], line["body"])
    if turns:
        send("orrery", type="turn_ok", state={"last": line["body"].get("msg_id")})
