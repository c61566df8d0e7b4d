"""A store with Raft's elections, whose leader replicates its whole state. The mistake: it answers reads alone."""

from __future__ import annotations

import os
import queue
import threading
import time

from service import HOST, REFUSED, UNKNOWN, WRONG, Log, call, say, serve, spawn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from service import Body

HEARTBEAT = 3.0
ELECTION = 10.0  # Each timeout is drawn between this and twice as much.
PEERS = [host for host in os.environ["ORRERY_NODES"].split(",") if host != HOST]


def majority_accepts(request: Body) -> bool:
    """Of three nodes, this one and any other are a majority."""
    replies: queue.SimpleQueue[Body] = queue.SimpleQueue()
    for peer in PEERS:
        spawn(lambda host: replies.put(call(host, {**request, "from": HOST})), peer)
    return any(replies.get()["type"] == "ok" for _ in PEERS)


class Replica:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        empty = {"version": [0, 0], "values": {}}  # A version is a term and a serial number.
        saved: list[Any] = self.log.recovered[-1] if self.log.recovered else [0, None, empty]
        self.term, self.vote, self.state = saved
        self.follow(None)
        spawn(self.keep_time)

    def persist(self) -> None:
        self.log.commit([self.term, self.vote, self.state])

    def follow(self, leader: str | None) -> None:
        self.leader = leader
        self.committed: Body | None = None
        self.deadline = time.monotonic() + ELECTION * (1 + os.urandom(1)[0] / 256)

    def keep_time(self) -> None:
        while True:
            if self.leader != HOST and time.monotonic() >= self.deadline:
                self.campaign()
            if self.leader == HOST:
                spawn(self.propose, {})
                time.sleep(HEARTBEAT)
            else:
                time.sleep(max(0, min(HEARTBEAT, self.deadline - time.monotonic())))

    def campaign(self) -> None:
        with self.mutex:
            self.term, self.vote = self.term + 1, HOST
            self.follow(None)
            self.persist()
            request = {"type": "request_vote", "term": self.term, "version": self.state["version"]}
        if majority_accepts(request):
            with self.mutex:
                if self.term == request["term"]:
                    self.leader = HOST
                    say(f"leader of term {self.term}")

    def propose(self, changes: dict[str, str]) -> Body | None:
        """Returns the new state once a majority has it, or None if the outcome is unknown."""
        with self.mutex:
            if self.leader != HOST:
                return None
            term = self.term
            version = [term, self.state["version"][1] + 1]
            state: Body = {"version": version, "values": {**self.state["values"], **changes}}
            self.state = state
            self.persist()
        if not majority_accepts({"type": "replicate", "term": term, "state": state}):
            return None
        with self.mutex:
            if self.term == term and (not self.committed or version > self.committed["version"]):
                self.committed = state
        return state

    def handle(self, request: Body) -> Body:
        if request["type"] not in ("get", "put"):
            with self.mutex:
                return {"type": "ok"} if self.accepts(request) else REFUSED
        leader = self.leader
        if leader != HOST:
            return call(leader, {**request, "forwarded": True}) if leader and "forwarded" not in request else REFUSED
        if request["type"] == "put":
            return {"type": "put_ok"} if self.propose({request["key"]: request["value"]}) else UNKNOWN
        state = self.committed if WRONG else self.propose({})
        return {"type": "get_ok", "value": state["values"].get(request["key"])} if state else REFUSED

    def accepts(self, request: Body) -> bool:
        if request["term"] < self.term:
            return False
        if request["term"] > self.term:
            self.term, self.vote = request["term"], None
            # Others keep their deadlines, or a candidate with an old state could delay each election.
            if self.leader == HOST:
                self.follow(None)
            self.leader = None
            say(f"follower in term {self.term}")
        if request["type"] == "replicate":
            self.follow(request["from"])
            if request["state"]["version"] > self.state["version"]:
                self.state = request["state"]
        elif self.vote is None and request["version"] >= self.state["version"]:
            self.vote = request["from"]
            self.follow(None)
        self.persist()
        return request["from"] in (self.leader, self.vote)


serve(Replica().handle)
