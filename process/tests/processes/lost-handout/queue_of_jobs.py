from __future__ import annotations

import json
import socket
import sys
import time


def lines(name: str) -> list[str]:
    with open(name, "a+") as f:
        f.seek(0)
        return f.read().split()


if sys.argv[1] == "client":
    for line in sys.stdin:
        r = json.loads(line)
        if r["type"] == "add":
            with open("todo", "a") as f:
                print(r["element"], file=f)
            print('{"type":"add_ok"}', flush=True)
        else:
            with socket.create_connection(("store", 9)) as s:
                s.send(b"list")
                print(json.dumps({"type": "read_ok", "value": json.loads(s.recv(999))}), flush=True)
elif sys.argv[1] == "store":
    server, given = socket.create_server(("", 9)), 0
    done: list[int] = []
    while True:
        with server.accept()[0] as s:
            words = s.recv(99).decode().split() or [""]
            if words[0] == "list":
                s.send(json.dumps(done).encode())
            elif words[0] == "finished":
                done.append(int(words[1]))
            elif words[0] == "next" and given < len(lines("todo")):
                s.send(f"handout {lines('todo')[given]}".encode())
                given += 1
else:

    def ask(text: str) -> list[str]:
        with socket.create_connection(("store", 9)) as s:
            s.send(text.encode())
            return s.recv(99).decode().split()

    while True:
        time.sleep(0.2)
        if job := ask("next"):
            time.sleep(0.4)
            ask(f"finished {job[1]}")
