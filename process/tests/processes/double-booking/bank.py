import json
import socket
import sys
import time


def ask(text: str) -> str:
    with socket.create_connection(("bank", 9)) as s:
        s.send(text.encode())
        return s.recv(999).decode()


if sys.argv[1] == "bank":
    server, book = socket.create_server(("", 9)), []
    while True:
        with server.accept()[0] as s:
            verb, value = s.recv(99).decode().split()
            if verb in ("charge_first", "charge_again"):
                book.append(int(value))
            s.send(json.dumps(book if verb == "audit" else None).encode())
for line in sys.stdin:
    r = json.loads(line)
    if r["type"] == "audit":
        reply = {"type": "audit_ok", "book": json.loads(ask("audit all"))}
    else:
        for verb in "quote reserve charge_first poll charge_again confirm notify archive".split():
            ask(f"{verb} {r['value']}")
            time.sleep(0.02)
        reply = {"type": "pay_ok"}
    print(json.dumps(reply), flush=True)
