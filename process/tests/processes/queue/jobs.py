"""A job is a line of a file on the server, and the worker knows it only by its id. The worker has no timeout."""

import json
import os
import socket
import sys
import threading
import time
from pathlib import Path


def client() -> None:
    for line in sys.stdin:
        request = json.loads(line)
        if request["type"] == "add":
            with open("jobs", "a") as file:
                file.write(f"job{os.urandom(6).hex()} {request['element']}\n")
            reply = {"type": "add_ok"}
        else:
            with socket.create_connection(("db", 71)) as stream:
                reply = {"type": "read_ok", "value": json.loads(stream.recv(999))}
        print(json.dumps(reply), flush=True)


def answer_reads() -> None:
    listener = socket.create_server(("", 71))
    while True:
        with listener.accept()[0] as stream:
            done = Path("done").read_text().split()
            jobs = map(str.split, Path("jobs").read_text().splitlines())
            elements = [int(element) for job, element in jobs if job in done]
            stream.send(json.dumps(elements).encode())


def server() -> None:
    jobs = open("jobs", "a+")  # noqa: SIM115 (the server never ends)
    jobs.seek(0)
    done = open("done", "a", buffering=1)  # noqa: SIM115
    threading.Thread(target=answer_reads).start()
    listener = socket.create_server(("", 70))
    while True:
        stream = listener.accept()[0]
        while finished := stream.recv(99):
            done.write(finished.decode() + "\n")
            while not (line := jobs.readline()):
                time.sleep(0.1)
            stream.send(line.split()[0].encode())


def worker() -> None:
    stream = socket.create_connection(("db", 70))
    job = b"none"
    while job:
        stream.send(job)
        job = stream.recv(99)
        time.sleep(0.2)


{"client": client, "server": server, "worker": worker}[sys.argv[1]]()
