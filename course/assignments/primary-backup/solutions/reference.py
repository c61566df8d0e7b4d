"""A key-value store on a primary and a backup, which a view service appoints.

The primary executes a request at once, and keeps the reply back until the backup has executed it too. This is the
output rule of Scales, Nelson and Venkitachalam, "The Design of a Practical System for Fault-Tolerant Virtual Machines".
"""

from __future__ import annotations

from typing import Any

from orrery import Body, Message, Node, run

VIEW_SERVICE = "n1"
NO_VIEW: Body = {"number": 0, "primary": None, "backup": None}
PING_INTERVAL = 0.050
DEAD_AFTER = 0.250


class ViewService:
    def __init__(self, node: Node, journal: list[Any]) -> None:
        self.node = node
        self.view: Body = journal[-1]["view"] if journal else NO_VIEW
        self.is_acknowledged: bool = journal[-1]["is_acknowledged"] if journal else False
        self.heard: dict[str, float] = {server: node.now for server in self.members() if server is not None}

    def on_request(self, request: Message) -> None:
        self.node.reply(request, self.ping(request["server"], request["acknowledged"]))

    def on_message(self, message: Message) -> None:
        self.node.send(message.src, self.ping(message["server"], message["acknowledged"]))

    def on_timer(self) -> None:
        """The view changes only when a ping arrives, so there is no timer."""

    def ping(self, server: str, acknowledged: int) -> Body:
        self.heard[server] = self.node.now
        if not self.is_acknowledged and self.acknowledges(server, acknowledged):
            self.write(self.view, True)
        primary, backup = self.next_members(server)
        if (primary, backup) != self.members():
            self.write({"number": self.view["number"] + 1, "primary": primary, "backup": backup}, False)
        return {"type": "ping_ok", **self.view}

    def members(self) -> tuple[str | None, str | None]:
        return self.view["primary"], self.view["backup"]

    def acknowledges(self, server: str, number: int) -> bool:
        return bool(server == self.view["primary"] and number == self.view["number"])

    def next_members(self, sender: str) -> tuple[str | None, str | None]:
        primary, backup = self.members()
        if primary is None:
            return sender, None
        if not self.is_alive(primary):
            return (backup, self.spare()) if self.may_promote(backup) else (primary, backup)
        return primary, backup if self.is_alive(backup) else self.spare()

    def may_promote(self, backup: str | None) -> bool:
        """Only the primary's acknowledgement shows that the backup has the state."""
        return self.is_acknowledged and self.is_alive(backup)

    def is_alive(self, server: str | None) -> bool:
        return server in self.heard and self.node.now - self.heard[server] <= DEAD_AFTER

    def spare(self) -> str | None:
        return next((own for own in self.heard if own not in self.members() and self.is_alive(own)), None)

    def write(self, view: Body, is_acknowledged: bool) -> None:
        self.view, self.is_acknowledged = view, is_acknowledged
        self.node.checkpoint([{"view": view, "is_acknowledged": is_acknowledged}])
        self.node.sync()


class Server:
    def __init__(self, node: Node) -> None:
        self.node = node
        # A restarted server is a new one. Under its old name, it would inherit a role without the state.
        self.name = f"{node.id}.{node.restarts}"
        self.view = NO_VIEW
        self.values: dict[str, str] = {}
        self.sessions: dict[str, Body] = {}  # The latest `msg_id` and reply of each client.
        self.executed = 0  # The number of commands behind `values` and `sessions`.
        self.copied_in = 0  # The latest view whose backup is known to have the state, if it has a backup.
        # The primary's latest commands, which the backup has not confirmed, with their requests and replies.
        self.unconfirmed: list[tuple[Body, Message, Body]] = []
        node.role = "idle"
        self.on_timer()

    def on_timer(self) -> None:
        self.node.send(VIEW_SERVICE, {"type": "ping", "server": self.name, "acknowledged": self.acknowledged()})
        self.node.set_timer("ping", PING_INTERVAL)
        if self.node.role == "primary":
            self.replicate()

    def acknowledged(self) -> int:
        return self.copied_in

    def on_message(self, message: Message) -> None:
        if message.type == "ping_ok":
            self.on_view(message.body)
        elif not self.is_current(message):
            return
        elif message.type == "state":
            self.on_state(message)
        elif message.type == "commands":
            self.on_commands(message)
        else:
            self.on_confirmed(message["executed"])

    def is_current(self, message: Message) -> bool:
        """A view has one primary and one backup, so its number also tells who sent the message to whom."""
        return bool(message["view"] == self.view["number"] and self.node.role != "idle")

    def on_view(self, view: Body) -> None:
        if view["number"] <= self.view["number"]:
            return
        self.view, self.node.epoch = view, view["number"]
        self.node.role = {view["primary"]: "primary", view["backup"]: "backup"}.get(self.name, "idle")
        if self.node.role == "primary":
            self.replicate()
        else:
            self.unconfirmed = []

    def tell(self, server: str, kind: str, **fields: Any) -> None:
        self.node.send(server.partition(".")[0], {"type": kind, "view": self.view["number"], **fields})

    # The primary.

    def on_request(self, request: Message) -> None:
        """Reads and repeated requests wait for the backup too: its answer shows that it has not taken over."""
        if self.node.role == "primary":
            command = {**request.body, "client": request.src}
            self.unconfirmed.append((command, request, self.execute(command)))
            self.replicate()

    def replicate(self) -> None:
        backup = self.view["backup"]
        if backup is None:
            self.on_confirmed(self.executed)
        elif self.copied_in != self.view["number"]:
            self.tell(backup, "state", **self.state())
        elif self.unconfirmed:
            commands = [command for command, _, _ in self.unconfirmed]
            self.tell(backup, "commands", after=self.executed - len(commands), commands=commands)

    def state(self) -> Body:
        return {"values": self.values, "sessions": self.sessions, "executed": self.executed}

    def on_confirmed(self, executed: int) -> None:
        self.copied_in = self.view["number"]
        while self.unconfirmed and self.executed - len(self.unconfirmed) < executed:
            _, request, reply = self.unconfirmed.pop(0)
            self.node.reply(request, reply)

    # The backup.

    def on_state(self, message: Message) -> None:
        if self.copied_in != self.view["number"]:  # A late copy would undo the commands that followed it.
            self.values, self.sessions, self.executed = message["values"], message["sessions"], message["executed"]
            self.copied_in = self.view["number"]
        self.confirm()

    def on_commands(self, message: Message) -> None:
        """A message starts at a command that this backup has confirmed, so it can overlap but leaves no gap."""
        for command in message["commands"][self.executed - message["after"] :]:
            self.execute(command)
        self.confirm()

    def confirm(self) -> None:
        self.tell(self.view["primary"], "confirmed", executed=self.executed)

    # The store.

    def execute(self, command: Body) -> Body:
        """Returns the client's latest reply. If the command is an earlier one, the client no longer waits for it."""
        self.executed += 1
        if self.is_new(command):
            self.sessions[command["client"]] = {"msg_id": command["msg_id"], "reply": self.apply(command)}
        return dict(self.sessions[command["client"]]["reply"])

    def is_new(self, command: Body) -> bool:
        session = self.sessions.get(command["client"])
        return session is None or command["msg_id"] > session["msg_id"]

    def apply(self, command: Body) -> Body:
        kind, key = command["type"], command["key"]
        reply: Body = {"type": f"{kind}_ok"}
        if kind == "get":
            reply["value"] = self.values.get(key)
        elif kind == "put":
            self.values[key] = command["value"]
        elif kind == "append":
            self.values[key] = self.values.get(key, "") + command["value"]
        else:
            reply["swapped"] = self.values.get(key) == command["expected"]
            if reply["swapped"]:
                self.values[key] = command["new"]
        return reply


class Member(Node):
    """Runs the view service or a server."""

    view_service = ViewService
    server = Server

    def on_start(self, journal: list[Any]) -> None:
        self.part = self.view_service(self, journal) if self.id == VIEW_SERVICE else self.server(self)

    def on_request(self, request: Message) -> None:
        self.part.on_request(request)

    def on_message(self, message: Message) -> None:
        self.part.on_message(message)

    def on_timer(self, name: str) -> None:
        self.part.on_timer()

    def show(self) -> Any:
        return {name: value for name, value in vars(self.part).items() if name != "node"}


if __name__ == "__main__":
    run(Member)
