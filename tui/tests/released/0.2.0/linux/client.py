"""Reads Orrery's requests, asks the server on this machine, and prints one reply for each."""

from __future__ import annotations

import json
import socket
import sys
from typing import Any

MAY_HAVE_HAPPENED = 0
HAS_NOT_HAPPENED = 11


def ask(line: str) -> list[str]:
    with socket.create_connection(("localhost", 8000), timeout=0.5) as server:
        server.sendall(line.encode() + b"\n")
        reply = server.makefile(errors="replace").readline()
    if not reply.endswith("\n"):
        raise ConnectionError("the server closed the connection")
    return reply.split()


def execute(request: dict[str, Any]) -> dict[str, Any]:
    if request["type"] == "put":
        words = ask(f"PUT {request['key']} {request['value']}")
        if words == ["OK"]:
            return {"type": "put_ok"}
    else:
        words = ask(f"GET {request['key']}")
        if words == ["NONE"]:
            return {"type": "get_ok", "value": None}
        if words[:-1] == ["VALUE"]:
            return {"type": "get_ok", "value": words[-1]}
    raise ConnectionError(f"unexpected reply: {' '.join(words)}")


for line in sys.stdin:
    try:
        reply = execute(json.loads(line))
    except ConnectionRefusedError as error:
        reply = {"type": "error", "code": HAS_NOT_HAPPENED, "text": str(error)}
    except OSError as error:
        reply = {"type": "error", "code": MAY_HAVE_HAPPENED, "text": str(error)}
    print(json.dumps(reply), flush=True)
