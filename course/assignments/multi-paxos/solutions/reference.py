"""A key-value store on Multi-Paxos. Sections are those of Lamport, Paxos Made Simple, 2001.

Every request goes through the log, so a read needs neither a clock nor trust in a leader. The node that was asked
replies when it applies the command itself. Messages have lists of pairs, because JSON turns keys into strings.
"""

from __future__ import annotations

from typing import Any, Optional

from orrery import Body, Message, Node, run

Command = Optional[Body]  # A request with the name of its client, or None for a no-op.
HEARTBEAT = 0.1
ELECTION_TIMEOUT = (0.3, 0.6)


class MultiPaxos(Node):
    def on_start(self, journal: list[Any]) -> None:
        self.role = "follower"
        self.leader: str | None = None

        self.promised = 0  # One promise covers all slots.
        self.accepted: dict[int, tuple[int, Command]] = {}

        self.ballot: int | None = None  # The node's own ballot, until it hears of a higher one.
        self.highest_ballot = 0
        self.promises: dict[str, list[Any]] = {}
        self.proposals: dict[int, Command] = {}  # Those that wait for a majority.
        self.acceptors: dict[int, list[str]] = {}
        self.next_slot = 1

        self.chosen: dict[int, Command] = {}
        self.applied = 0

        self.values: dict[str, str] = {}
        self.sessions: dict[str, Body] = {}  # The latest `msg_id` of each client, and its reply.
        self.waiting: dict[str, Message] = {}

        for record in journal:
            self.restore(record)
        self.wait_for_leader()

    def on_request(self, request: Message) -> None:
        self.waiting[request.src] = request
        self.submit({**request.body, "client": request.src})

    def on_message(self, message: Message) -> None:
        getattr(self, f"on_{message.type}")(message.src, message.body)

    def on_timer(self, name: str) -> None:
        if self.role == "leader":
            self.repeat_proposals()
            self.send_heartbeats()
        else:
            self.prepare()

    def tell(self, node: str, body: Body) -> None:
        """A message to the node itself takes no time, and cannot get lost."""
        if node == self.id:
            getattr(self, f"on_{body['type']}")(node, body)
        else:
            self.send(node, body)

    def tell_all(self, body: Body) -> None:
        """The node itself comes first, so that its sync precedes the messages."""
        for node in [self.id, *self.peers]:
            self.tell(node, body)

    def quorum(self) -> int:
        return len(self.node_ids) // 2 + 1

    # The acceptor.

    def on_prepare(self, proposer: str, prepare: Body) -> None:
        """Section 3: one answer reports all slots that the proposer has not applied."""
        ballot = prepare["ballot"]
        if self.admit(proposer, ballot):
            self.store({"ballot": ballot, "commands": []})
            accepted = [[slot, *proposal] for slot, proposal in self.accepted.items() if slot > prepare["applied"]]
            self.tell(proposer, {"type": "promise", "ballot": ballot, "accepted": accepted})

    def on_accept(self, proposer: str, accept: Body) -> None:
        ballot = accept["ballot"]
        if self.admit(proposer, ballot):
            self.store({"ballot": ballot, "commands": accept["commands"]})
            slots = [slot for slot, _ in accept["commands"]]
            self.tell(proposer, {"type": "accepted", "ballot": ballot, "slots": slots})

    def admit(self, proposer: str, ballot: int) -> bool:
        """Section 2.2, P1a: a promise excludes all lower ballots."""
        if ballot < self.promised:
            self.tell(proposer, {"type": "refused", "promised": self.promised})
            return False
        if proposer != self.id:
            self.step_down()
        return True

    def store(self, record: Body) -> None:
        """Section 2.5: the state is durable before the answer leaves."""
        self.restore(record)
        self.append(record)
        self.sync()

    def restore(self, record: Body) -> None:
        self.promised = record["ballot"]
        for slot, command in record["commands"]:
            self.accepted[slot] = (record["ballot"], command)

    # Phase 1, once for each leader.

    def wait_for_leader(self) -> None:
        """Section 2.4: with random timeouts, one proposer soon has the time to finish."""
        self.set_timer("tick", self.random.uniform(*ELECTION_TIMEOUT))

    def step_down(self) -> None:
        self.role, self.ballot = "follower", None
        self.wait_for_leader()

    def next_ballot(self) -> int:
        """Section 2.5: each node has its own ballots. Its promise remembers the last one across a crash."""
        size = len(self.node_ids)
        last_round = max(self.promised, self.highest_ballot) // size
        return (last_round + 1) * size + self.node_ids.index(self.id)

    def prepare(self) -> None:
        self.ballot, self.promises = self.next_ballot(), {}
        self.wait_for_leader()
        self.tell_all({"type": "prepare", "ballot": self.ballot, "applied": self.applied})

    def on_refused(self, acceptor: str, refusal: Body) -> None:
        self.highest_ballot = max(self.highest_ballot, refusal["promised"])
        if self.ballot is not None and self.ballot < refusal["promised"]:
            self.step_down()

    def on_promise(self, acceptor: str, promise: Body) -> None:
        if promise["ballot"] == self.ballot and self.role != "leader":
            self.promises[acceptor] = promise["accepted"]
            if len(self.promises) >= self.quorum():
                self.lead(promise["ballot"])

    def lead(self, ballot: int) -> None:
        self.role, self.epoch = "leader", ballot
        self.proposals, self.acceptors = {}, {}
        reported: dict[int, list[tuple[int, Command]]] = {}
        for accepted in self.promises.values():
            for slot, accepted_ballot, command in accepted:
                reported.setdefault(slot, []).append((accepted_ballot, command))
        self.next_slot = max([self.applied, *reported]) + 1
        self.send_heartbeats()
        self.complete_log({slot: self.adopt(proposals) for slot, proposals in reported.items()})

    def adopt(self, proposals: list[tuple[int, Command]]) -> Command:
        """Section 2.2, P2c: if any command is chosen in a slot, it is that of the highest ballot."""
        return max(proposals, key=lambda proposal: proposal[0])[1]

    def complete_log(self, adopted: dict[int, Command]) -> None:
        """Section 3: a gap would block all later slots, so it gets a no-op."""
        self.propose({slot: adopted.get(slot) for slot in range(self.applied + 1, self.next_slot)})

    # Phase 2, once for each slot.

    def submit(self, command: Body) -> None:
        """A command that reaches no leader is dropped, and its client repeats it."""
        if self.leader is not None:
            self.tell(self.leader, {"type": "forward", "command": command})

    def on_forward(self, sender: str, forward: Body) -> None:
        if self.role == "leader":
            self.next_slot += 1
            self.propose({self.next_slot - 1: forward["command"]})

    def propose(self, commands: dict[int, Command]) -> None:
        self.proposals.update(commands)
        if commands:
            self.tell_all({"type": "accept", "ballot": self.ballot, "commands": list(commands.items())})

    def repeat_proposals(self) -> None:
        self.propose(dict(self.proposals))

    def on_accepted(self, acceptor: str, answer: Body) -> None:
        if answer["ballot"] != self.ballot:
            return
        chosen = []
        for slot in answer["slots"]:
            if slot in self.proposals and self.count(slot, acceptor) >= self.quorum():
                chosen.append((slot, self.proposals.pop(slot)))
        if chosen:
            self.tell_all({"type": "chosen", "commands": chosen})

    def count(self, slot: int, acceptor: str) -> int:
        """Adds an acceptor of the slot, and returns how many it has."""
        acceptors = self.acceptors.setdefault(slot, [])
        if acceptor not in acceptors:
            acceptors.append(acceptor)
        return len(acceptors)

    # The learner.

    def send_heartbeats(self) -> None:
        self.tell_all({"type": "heartbeat", "ballot": self.ballot, "applied": self.applied})
        self.set_timer("tick", HEARTBEAT)

    def on_heartbeat(self, leader: str, heartbeat: Body) -> None:
        if self.admit(leader, heartbeat["ballot"]):
            self.leader = leader
            self.catch_up(leader, heartbeat["applied"])

    def catch_up(self, leader: str, applied: int) -> None:
        """What this node has accepted in a slot may have lost against a later ballot, so it must ask."""
        if applied > self.applied:
            self.tell(leader, {"type": "behind", "applied": self.applied})

    def on_behind(self, learner: str, behind: Body) -> None:
        missing = range(behind["applied"] + 1, self.applied + 1)
        self.tell(learner, {"type": "chosen", "commands": [(slot, self.chosen[slot]) for slot in missing]})

    def on_chosen(self, sender: str, chosen: Body) -> None:
        self.chosen.update(chosen["commands"])
        while self.applied + 1 in self.chosen:
            self.applied += 1
            self.apply(self.applied, self.chosen[self.applied])

    # The store.

    def apply(self, slot: int, command: Command) -> None:
        self.note("applied", slot=slot, command=command)
        if command is None:
            return
        if self.is_new(command):
            self.sessions[command["client"]] = {"msg_id": command["msg_id"], "reply": self.execute(command)}
        self.answer(command["client"])

    def is_new(self, command: Body) -> bool:
        """A copy of a request can enter the log after later requests of its client."""
        session = self.sessions.get(command["client"])
        return session is None or command["msg_id"] > session["msg_id"]

    def answer(self, client: str) -> None:
        request, session = self.waiting.get(client), self.sessions[client]
        if request and request["msg_id"] == session["msg_id"]:
            self.reply(self.waiting.pop(client), session["reply"])

    def execute(self, command: Body) -> Body:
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


if __name__ == "__main__":
    run(MultiPaxos)
