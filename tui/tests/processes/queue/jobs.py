"""A job is a line of a file on the server, and the worker knows it only by its id. The worker has no timeout."""

import json
import os
import socket
import sys
import threading
import time


def client():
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


def answer_reads():
    listener = socket.create_server(("", 71))
    while True:
        with listener.accept()[0] as stream:
            done = open("done").read().split()
            elements = [int(element) for job, element in map(str.split, open("jobs")) if job in done]
            stream.send(json.dumps(elements).encode())


def server():
    jobs = open("jobs", "a+")
    jobs.seek(0)
    done = open("done", "a", buffering=1)
    threading.Thread(target=answer_reads).start()
    listener = socket.create_server(("", 70))
    while True:
        stream = listener.accept()[0]
        while finished := stream.recv(99):
            done.write(finished.decode() + "\n")
            while not (line := jobs.readline()):
                time.sleep(0.1)
            stream.send(line.split()[0].encode())


def worker():
    stream = socket.create_connection(("db", 70))
    job = b"none"
    while job:
        stream.send(job)
        job = stream.recv(99)
        time.sleep(0.2)


{"client": client, "server": server, "worker": worker}[sys.argv[1]]()
