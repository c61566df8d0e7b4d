"""A store with Raft's elections, whose leader replicates its whole state. The mistake: it answers reads alone."""

from __future__ import annotations

from typing import Any

from paced import Paced

from orrery import Body, Message, run

HEARTBEAT = 0.25
ELECTION = 1.0


class Replica(Paced):
    def on_start(self, journal: list[Any]) -> None:
        # A version is a term and a serial number. `applied` has the latest put of each client.
        empty = {"version": [0, 0], "values": {}, "applied": {}}
        saved: list[Any] = journal[-1] if journal else [0, None, empty]
        self.epoch, self.vote, self.state = saved
        self.follow(None)

    def persist(self) -> None:
        self.checkpoint([[self.epoch, self.vote, self.state]])
        self.sync()

    def follow(self, leader: str | None) -> None:
        self.role, self.leader = "follower", leader
        self.waiting: list[tuple[Body, Message | None]] = []
        self.committed: Body | None = None
        self.set_timeout("timeout", self.random.uniform(ELECTION, 2 * ELECTION))

    def on_timeout(self, name: str) -> None:
        if self.role == "leader":
            self.replicate()
            return
        self.follow(None)
        self.role, self.epoch, self.vote = "candidate", self.epoch + 1, self.id
        self.persist()
        for peer in self.peers:
            self.send(peer, {"type": "request_vote", "term": self.epoch, "version": self.state["version"]})

    def replicate(self) -> None:
        for peer in self.peers:
            self.send(peer, {"type": "replicate", "term": self.epoch, "state": self.state})
        self.set_timeout("timeout", HEARTBEAT)

    def propose(self, request: Message | None) -> None:
        self.state = {**self.state, "version": [self.epoch, self.state["version"][1] + 1]}
        self.waiting.append((self.state, request))
        self.persist()
        self.replicate()

    def on_request(self, request: Message) -> None:
        body = {**request.body, "client": request.src, "number": request["msg_id"]}
        if self.role == "leader":
            self.execute(Message(request.src, body))
        elif self.leader:
            self.rpc(self.leader, body, lambda reply: self.reply(request, reply.body))

    def execute(self, request: Message) -> None:
        if request.type == "get" and self.wrong and self.committed:
            self.answer(request, self.committed)
            return
        if request.type == "put" and request["number"] > self.state["applied"].get(request["client"], -1):
            values = {**self.state["values"], request["key"]: request["value"]}
            applied = {**self.state["applied"], request["client"]: request["number"]}
            self.state = {**self.state, "values": values, "applied": applied}
        self.propose(request)

    def answer(self, request: Message, state: Body) -> None:
        value = {"value": state["values"].get(request["key"])} if request.type == "get" else {}
        self.reply(request, {"type": f"{request.type}_ok", **value})

    def on_message(self, message: Message) -> None:
        if message.type in ("get", "put"):
            if self.role == "leader":
                self.execute(message)
            return
        if message["term"] > self.epoch:
            self.epoch, self.vote = message["term"], None
            self.persist()
            # Others keep their timeouts, or a candidate with an old state could delay each election.
            if self.role == "leader":
                self.follow(None)
            self.role, self.leader = "follower", None
        if message["term"] == self.epoch:
            self.on_current_message(message)

    def on_current_message(self, message: Message) -> None:
        """Of three nodes, this one and the sender are a majority."""
        if message.type == "request_vote":
            if self.vote in (None, message.src) and message["version"] >= self.state["version"]:
                self.vote = message.src
                self.persist()
                self.follow(None)
                self.send(message.src, {"type": "vote", "term": self.epoch})
        elif message.type == "vote" and self.role == "candidate":
            self.role = "leader"
            self.propose(None)
        elif message.type == "replicate":
            self.follow(message.src)
            if message["state"]["version"] > self.state["version"]:
                self.state = message["state"]
                self.persist()
            self.send(message.src, {"type": "stored", "term": self.epoch, "version": self.state["version"]})
        elif message.type == "stored":
            while self.waiting and self.waiting[0][0]["version"] <= message["version"]:
                self.committed, request = self.waiting.pop(0)
                if request:
                    self.answer(request, self.committed)

    def show(self) -> Any:
        return {"leader": self.leader, "waiting": len(self.waiting), **self.state}


run(Replica)
