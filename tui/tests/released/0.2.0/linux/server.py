"""A key-value store on plain sockets. n1 keeps the data, and the other nodes pass requests on.

A connection carries one request and its reply: `PUT key value` gets `OK`, and `GET key` gets
`VALUE value` or `NONE`.
"""

from __future__ import annotations

import os
import socket
import threading
from typing import Callable

PORT = 8000
PRIMARY = "n1"


class Store:
    """A dictionary with a write-ahead log."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.data: dict[str, str] = {}
        self.log = os.open("store.log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
        content = os.read(self.log, os.fstat(self.log).st_size)
        # A crash may have cut the last line short.
        whole = content[: content.rfind(b"\n") + 1]
        os.ftruncate(self.log, len(whole))
        self.sync()
        for line in whole.decode().splitlines():
            key, value = line.split()
            self.data[key] = value
        print("recovered", self.data, flush=True)

    def sync(self) -> None:
        os.fsync(self.log)

    def execute(self, request: str) -> str:
        command, key, *values = request.split()
        with self.lock:
            if command == "GET":
                return f"VALUE {self.data[key]}\n" if key in self.data else "NONE\n"
            os.write(self.log, f"{key} {values[0]}\n".encode())
            self.sync()  # Remove this line, and a sweep finds a lost write.
            self.data[key] = values[0]
            return "OK\n"


def forward(request: str) -> str:
    with socket.create_connection((PRIMARY, PORT), timeout=0.4) as primary:
        primary.sendall(request.encode())
        return primary.makefile().readline()


def serve(connection: socket.socket, execute: Callable[[str], str]) -> None:
    with connection:
        try:
            request = connection.makefile().readline()
            if request.endswith("\n"):
                connection.sendall(execute(request).encode())
        except OSError as error:
            print("no reply:", error, flush=True)


def main() -> None:
    execute = Store().execute if socket.gethostname() == PRIMARY else forward
    listener = socket.create_server(("", PORT))
    while True:
        connection, _ = listener.accept()
        threading.Thread(target=serve, args=(connection, execute)).start()


if __name__ == "__main__":
    main()
