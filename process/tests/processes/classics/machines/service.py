"""What the designs share: requests as lines of JSON over TCP, and a log on the disk."""

from __future__ import annotations

import json
import os
import socket
import sys
import threading

TYPE_CHECKING = False  # Importing `typing` would slow each start.
if TYPE_CHECKING:
    from typing import Any, Callable, Dict

    Body = Dict[str, Any]

PORT = 8000
TIMEOUT = 3.0
WRONG = "--wrong=true" in sys.argv
HOST = os.environ["ORRERY_NODE"]
REFUSED = {"type": "error", "code": 11}
UNKNOWN = {"type": "error", "code": 0}


def say(line: str) -> None:
    """Prints a line with one call, so that the lines of threads do not mix."""
    os.write(1, f"{line}\n".encode())


def spawn(function: Callable[..., object], *arguments: object) -> None:
    threading.Thread(target=function, args=arguments, daemon=True).start()


def receive(connection: socket.socket) -> Body:
    with connection.makefile("rb") as stream:
        line = stream.readline()
    if not line.endswith(b"\n"):
        raise ConnectionError("the peer has closed the connection")
    body: Body = json.loads(line)
    return body


def call(host: str, request: Body, timeout: float = TIMEOUT) -> Body:
    """Returns the reply, or an error: REFUSED if the request was not sent, and otherwise UNKNOWN."""
    error = REFUSED
    try:
        with socket.create_connection((host, PORT), timeout) as connection:
            error = UNKNOWN
            connection.sendall(json.dumps(request).encode() + b"\n")
            return receive(connection)
    except OSError:
        return error


def serve(handle: Callable[[Body], Body]) -> None:
    """Handles each request in a thread of its own, for ever."""

    def respond(connection: socket.socket) -> None:
        with connection:
            connection.settimeout(TIMEOUT)
            try:
                connection.sendall(json.dumps(handle(receive(connection))).encode() + b"\n")
            except OSError:
                return

    listener = socket.create_server(("", PORT))
    while True:
        spawn(respond, listener.accept()[0])


class Log:
    """A file of JSON records. `recovered` has those that it held at the start."""

    def __init__(self) -> None:
        self.file = os.open("log", os.O_RDWR | os.O_CREAT | os.O_APPEND)
        self.recovered: list[Any] = []
        length = 0
        # A power failure can tear what follows the last sync.
        for line in os.read(self.file, os.fstat(self.file).st_size).split(b"\n")[:-1]:
            try:
                self.recovered.append(json.loads(line.decode()))
            except ValueError:
                break
            length += len(line) + 1
        os.ftruncate(self.file, length)
        # A killed process can leave records that are not durable yet.
        self.sync()
        folder = os.open(".", os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)

    def append(self, record: object) -> None:
        os.write(self.file, json.dumps(record).encode() + b"\n")

    def sync(self) -> None:
        os.fsync(self.file)

    def commit(self, record: object) -> None:
        self.append(record)
        self.sync()
