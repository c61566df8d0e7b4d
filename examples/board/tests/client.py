"""Turns each request into a datagram for the server on this machine."""

import json
import socket
import sys


def ask(text: str, expected: str) -> str:
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.settimeout(0.5)
        server.sendto(text.encode(), ("localhost", 7000))
        answer = server.recv(65535).decode()
    if not answer.startswith(expected):
        raise ValueError(f"unexpected reply: {answer}")
    return answer[len(expected) :]


for line in sys.stdin:
    request = json.loads(line)
    try:
        if request["type"] == "add":
            ask(f"POST {request['element']}", "OK")
            reply: object = {"type": "add_ok"}
        else:
            reply = {"type": "read_ok", "value": [int(word) for word in ask("LIST", "NOTICES").split()]}
    except (OSError, ValueError) as error:
        reply = {"type": "error", "code": 0, "text": str(error)}
    print(json.dumps(reply), flush=True)
