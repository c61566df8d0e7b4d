"""Inserts numbers on the primary, and reads them on this machine, with PostgreSQL's protocol for simple queries."""

from __future__ import annotations

import json
import socket
import struct
import sys
from typing import Any

MAY_HAVE_HAPPENED = 0
HAS_NOT_HAPPENED = 11
PROTOCOL_VERSION = struct.pack("!hh", 3, 0)


class Connection:
    def __init__(self, host: str) -> None:
        self.socket = socket.create_connection((host, 5432), timeout=0.8)
        self.stream = self.socket.makefile("rb")
        self.call(b"", PROTOCOL_VERSION + b"user\0postgres\0\0")

    def query(self, sql: str) -> list[int]:
        return self.call(b"Q", sql.encode() + b"\0")

    def call(self, kind: bytes, body: bytes) -> list[int]:
        """Sends a message. Returns the number in each row of the reply."""
        self.socket.sendall(kind + struct.pack("!i", len(body) + 4) + body)
        rows: list[int] = []
        while True:
            kind, length = struct.unpack("!ci", self.read(5))
            body = self.read(length - 4)
            if kind == b"Z":
                return rows
            if kind == b"D":
                # The number of columns and the length of the value come first.
                rows.append(int(body[6:]))
            if kind == b"E":
                fields = {field[:1]: field[1:] for field in body.decode().split("\0")}
                raise ConnectionError(fields["M"])

    def read(self, length: int) -> bytes:
        data = self.stream.read(length)
        if len(data) < length:
            raise ConnectionError("PostgreSQL closed the connection")
        return data


connections: dict[str, Connection] = {}


def execute(request: dict[str, Any]) -> dict[str, Any]:
    host = "n1" if request["type"] == "add" else "localhost"
    try:
        if host not in connections:
            connections[host] = Connection(host)
    except OSError as error:
        return {"type": "error", "code": HAS_NOT_HAPPENED, "text": str(error)}
    try:
        if request["type"] == "add":
            connections[host].query(f"INSERT INTO numbers VALUES ({request['element']})")
            return {"type": "add_ok"}
        return {"type": "read_ok", "value": connections[host].query("TABLE numbers")}
    except OSError as error:
        del connections[host]
        return {"type": "error", "code": MAY_HAVE_HAPPENED, "text": str(error)}


for line in sys.stdin:
    print(json.dumps(execute(json.loads(line))), flush=True)
