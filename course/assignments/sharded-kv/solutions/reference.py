"""A key-value store whose shards move between Raft groups.

A group takes the configurations in order, and takes the next one only when its moves for the current one are complete.
Every step of a move is an entry of its log, so all of its servers take that step between the same two requests.
"""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from raft import Raft

from orrery import Body, Message, Node, run

CONTROLLER = "n1"
CONTROLLER_REQUESTS = ("join", "leave", "move", "query")
POLL_INTERVAL = 0.100


def is_new(command: Body, sessions: dict[str, Body]) -> bool:
    """A client has one open request, so its session needs only the latest `msg_id` and reply."""
    session = sessions.get(command["client"])
    return session is None or command["msg_id"] > session["msg_id"]


class Controller:
    """Its journal has the changes. Applying them again rebuilds the configurations and the sessions."""

    def __init__(self, node: Node, journal: list[Any]) -> None:
        self.node = node
        self.members: set[str] = set()
        self.history: list[list[Any]] = [[None] * node.config["shards"]]
        self.sessions: dict[str, Body] = {}
        for command in journal:
            self.change(command)

    def on_request(self, request: Message) -> None:
        self.node.reply(request, self.execute({**request.body, "client": request.src})["reply"])

    def on_message(self, message: Message) -> None:
        if message.type == "poll":
            self.node.send(message.src, {"type": "configuration", **self.configuration(message["number"])})
        else:
            command = message["command"]
            self.node.send(command["via"], {"type": "result", "client": command["client"], **self.execute(command)})

    def execute(self, command: Body) -> Body:
        """Returns a reply, and the `msg_id` that it belongs to."""
        if command["type"] == "query":
            reply = {"type": "query_ok", **self.configuration(command.get("number"))}
            return {"msg_id": command["msg_id"], "reply": reply}
        if self.is_new(command):
            self.write(command)
            self.change(command)
        return self.sessions[command["client"]]

    def is_new(self, command: Body) -> bool:
        return is_new(command, self.sessions)

    def write(self, command: Body) -> None:
        self.node.append(command)
        self.node.sync()

    def configuration(self, number: int | None) -> Body:
        if number is None or number >= len(self.history):
            number = len(self.history) - 1
        return {"number": number, "shards": self.history[number]}

    def change(self, command: Body) -> None:
        kind, group, owners = command["type"], command["group"], list(self.history[-1])
        if kind != "move":
            self.members = self.members | {group} if kind == "join" else self.members - {group}
            self.balance(owners)
        elif group in self.members:
            owners[command["shard"]] = group
        self.history.append(owners)
        reply = {"type": f"{kind}_ok", **self.configuration(None)}
        self.sessions[command["client"]] = {"msg_id": command["msg_id"], "reply": reply}

    def balance(self, owners: list[Any]) -> None:
        room, free = self.shares(owners), []
        for shard, owner in enumerate(owners):
            if room.get(owner, 0) > 0:
                room[owner] -= 1
            else:
                free.append(shard)
        for shard, owner in zip(free, [group for group, count in room.items() for _ in range(count)]):
            owners[shard] = owner

    def shares(self, owners: list[Any]) -> dict[str, int]:
        """The larger shares go to the groups that have most, because they then give up least."""
        groups = sorted(self.members, key=lambda group: (-owners.count(group), group))
        return {group: len(owners[place :: len(groups)]) for place, group in enumerate(groups)}


class Server(Raft):
    def on_start(self, journal: list[Any]) -> None:
        self.groups: dict[str, list[str]] = self.config["groups"]
        self.group = next(group for group, servers in self.groups.items() if self.id in servers)
        self.node_ids = self.groups[self.group]
        self.peers = [server for server in self.node_ids if server != self.id]
        self.waiting: dict[str, Message] = {}
        # The replicated state. The data of a shard is its values and its sessions, and is None where it is absent.
        self.number = 0
        self.owners: list[Any] = [None] * self.config["shards"]
        self.served: list[Any] = [None] * self.config["shards"]
        self.leaving: list[Any] = [None] * self.config["shards"]
        super().on_start(journal)
        self.set_timer("poll", POLL_INTERVAL)

    def on_timer(self, name: str) -> None:
        if name != "poll":
            super().on_timer(name)
            return
        self.set_timer("poll", POLL_INTERVAL)
        if self.role == "leader":
            self.hand_over()
            if self.has_completed_moves():
                self.poll()

    def on_message(self, message: Message) -> None:
        if "term" in message.body:
            super().on_message(message)
        elif message.type == "result":
            self.on_result(message)
        elif self.role == "leader":
            self.on_leader_message(message)

    def on_leader_message(self, message: Message) -> None:
        if message.type == "request":
            self.propose(message["command"])
        elif message.type != "configuration" or message["number"] > self.number:
            self.propose({**message.body, "via": message.src})

    def apply(self, index: int, command: Any) -> None:
        if command is None:
            return
        steps = {"configuration": self.configure, "shard": self.receive, "received": self.discard}
        steps.get(command["type"], self.serve)(command)

    def send_to_group(self, group: str, body: Body) -> None:
        for server in self.groups[group]:
            self.send(server, body)

    def answer(self, command: Body, body: Body) -> None:
        if self.role == "leader":
            self.send(command["via"], body)

    # Requests. One that reaches no leader, or a group without its shard, is dropped, and its client repeats it.

    def shard_of(self, command: Body) -> int:
        return sum(str(command["key"]).encode()) % len(self.owners)

    def on_request(self, request: Message) -> None:
        self.waiting[request.src] = request
        command = {**request.body, "client": request.src, "via": self.id}
        if request.type in CONTROLLER_REQUESTS:
            self.send(CONTROLLER, {"type": "request", "command": command})
        elif (owner := self.owners[self.shard_of(command)]) is not None:
            self.send_to_group(owner, {"type": "request", "command": command})

    def on_result(self, result: Message) -> None:
        request = self.waiting.get(result["client"])
        if request and request["msg_id"] == result["msg_id"]:
            self.reply(self.waiting.pop(request.src), result["reply"])

    def serve(self, command: Body) -> None:
        """The shard may have left while the command was on its way through the log."""
        data, client = self.data_for(command), command["client"]
        if data is None:
            return
        if self.is_new(command, data):
            data["sessions"][client] = {"msg_id": command["msg_id"], "reply": self.execute(command, data["values"])}
        self.answer(command, {"type": "result", "client": client, **data["sessions"][client]})

    def data_for(self, command: Body) -> Any:
        return self.served[self.shard_of(command)]

    def is_new(self, command: Body, data: Body) -> bool:
        return is_new(command, data["sessions"])

    def execute(self, command: Body, values: dict[str, str]) -> Body:
        kind, key = command["type"], command["key"]
        reply: Body = {"type": f"{kind}_ok"}
        if kind == "get":
            reply["value"] = values.get(key)
        elif kind == "put":
            values[key] = command["value"]
        elif kind == "append":
            values[key] = values.get(key, "") + command["value"]
        else:
            reply["swapped"] = values.get(key) == command["expected"]
            if reply["swapped"]:
                values[key] = command["new"]
        return reply

    # Moves. The old owner sends a shard until the new one has it in its log, and then discards it.

    def has_completed_moves(self) -> bool:
        return not any(self.leaving) and not any(map(self.awaits, range(len(self.owners))))

    def awaits(self, shard: int) -> bool:
        return self.owners[shard] == self.group and self.served[shard] is None

    def poll(self) -> None:
        self.send(CONTROLLER, {"type": "poll", "number": self.number + 1})

    def configure(self, command: Body) -> None:
        if command["number"] <= self.number:
            return
        for shard, (old, new) in enumerate(zip(self.owners, command["shards"])):
            if old is None and new == self.group:
                self.served[shard] = {"values": {}, "sessions": {}}
            elif old == self.group and new != self.group:
                self.leaving[shard], self.served[shard] = self.served[shard], None
        self.number, self.owners = command["number"], command["shards"]

    def hand_over(self) -> None:
        for shard, data in enumerate(self.leaving):
            if data is not None:
                body = {"type": "shard", "number": self.number, "shard": shard, "data": data}
                self.send_to_group(self.owners[shard], body)

    def receive(self, command: Body) -> None:
        """A move of an earlier configuration is complete here, but its sender may not know that."""
        number, shard = command["number"], command["shard"]
        if self.is_awaited(number, shard):
            self.served[shard] = deepcopy(command["data"])  # Requests must not change the entry in the log.
        if number <= self.number:
            self.answer(command, {"type": "received", "number": number, "shard": shard})

    def is_awaited(self, number: int, shard: int) -> bool:
        return number == self.number and self.awaits(shard)

    def discard(self, command: Body) -> None:
        if command["number"] == self.number:
            self.leaving[command["shard"]] = None

    def capture(self) -> Any:
        return deepcopy([self.number, self.owners, self.served, self.leaving])

    def restore(self, index: int, state: Any) -> None:
        self.number, self.owners, self.served, self.leaving = deepcopy(state)


class Member(Server):
    """Runs the controller or a server."""

    controller_class = Controller

    def on_start(self, journal: list[Any]) -> None:
        self.controller = self.controller_class(self, journal) if self.id == CONTROLLER else None
        if self.controller is None:
            super().on_start(journal)

    def on_request(self, request: Message) -> None:
        if self.controller:
            self.controller.on_request(request)
        else:
            super().on_request(request)

    def on_message(self, message: Message) -> None:
        if self.controller:
            self.controller.on_message(message)
        else:
            super().on_message(message)


if __name__ == "__main__":
    run(Member)
