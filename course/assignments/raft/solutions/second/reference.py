"""A second reference, which follows the handout and figures 2 and 13 of the paper, with one class for each part.

It has none of the first reference's optimisations. A new leader appends no empty entry, and backs up by one index at
each refusal. A test can catch a mistake in one design and miss it in another, so `wrong.py` plants each mistake again.
"""

from __future__ import annotations

from typing import Any

from orrery import Body, Message, Node, run

ELECTION_TIMEOUT = (0.150, 0.300)
HEARTBEAT_INTERVAL = 0.050


class Election(Node):
    """Part 1. The node's `epoch` is the paper's currentTerm."""

    def on_start(self, journal: list[Any]) -> None:
        self.role = "follower"
        self.voted_for: str | None = None
        self.votes: set[str] = set()
        self.reset_election_timer()

    def on_timer(self, name: str) -> None:
        if name == "election" and self.role != "leader":
            self.start_election()
        elif name == "heartbeat" and self.role == "leader":
            self.send_heartbeats()

    def on_message(self, message: Message) -> None:
        if message["term"] > self.epoch:
            self.step_down(message["term"])
        getattr(self, f"on_{message.type}")(message)

    def send_in_term(self, peer: str, kind: str, **fields: Any) -> None:
        self.send(peer, {"type": kind, "term": self.epoch, **fields})

    def is_current(self, message: Message) -> bool:
        return bool(message["term"] == self.epoch)

    def is_majority(self, count: int) -> bool:
        return 2 * count > len(self.node_ids)

    def reset_election_timer(self) -> None:
        self.set_timer("election", self.random.uniform(*ELECTION_TIMEOUT))

    def set_vote(self, term: int, voted_for: str | None) -> None:
        self.epoch = term
        self.voted_for = voted_for

    def step_down(self, term: int) -> None:
        if self.role == "leader":
            self.reset_election_timer()
        self.role = "follower"
        self.set_vote(term, None)

    def start_election(self) -> None:
        self.role = "candidate"
        self.votes = {self.id}
        self.set_vote(self.epoch + 1, self.id)
        self.reset_election_timer()
        for peer in self.peers:
            self.send_in_term(peer, "request_vote", **self.end_of_log())

    def end_of_log(self) -> Body:
        return {}

    def on_request_vote(self, request: Message) -> None:
        if self.is_current(request) and self.may_vote_for(request):
            self.grant_vote(request.src)
        else:
            self.send_in_term(request.src, "vote", granted=False)

    def may_vote_for(self, request: Message) -> bool:
        return self.voted_for in (None, request.src)

    def grant_vote(self, candidate: str) -> None:
        self.set_vote(self.epoch, candidate)
        self.reset_election_timer()
        self.send_in_term(candidate, "vote", granted=True)

    def on_vote(self, vote: Message) -> None:
        if self.role == "candidate" and self.is_current(vote) and vote["granted"]:
            self.count_vote(vote.src)

    def count_vote(self, voter: str) -> None:
        self.votes.add(voter)
        if self.is_majority(len(self.votes)):
            self.become_leader()

    def become_leader(self) -> None:
        self.role = "leader"
        self.send_heartbeats()

    def send_heartbeats(self) -> None:
        for peer in self.peers:
            self.send_entries(peer)
        self.set_timer("heartbeat", HEARTBEAT_INTERVAL)

    def send_entries(self, peer: str) -> None:
        self.send_in_term(peer, "append_entries")

    def follow(self) -> None:
        self.role = "follower"
        self.reset_election_timer()

    def on_append_entries(self, request: Message) -> None:
        if self.is_current(request):
            self.follow()
            self.receive_entries(request)
        else:
            self.send_in_term(request.src, "result", success=False)

    def receive_entries(self, request: Message) -> None:
        self.send_in_term(request.src, "result", success=True)

    def on_result(self, result: Message) -> None:
        """Without a log, only the term of a result matters."""


class Replication(Election):
    """Part 2. `log[0]` stands for the index `base`, and has only a term."""

    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.base = 0
        self.log: list[Body] = [{"term": 0}]
        self.commit_index = 0
        self.last_applied = 0
        self.next_index: dict[str, int] = {}
        self.match_index: dict[str, int] = {}
        self.waiting: dict[int, Message] = {}  # The open proposals by their value.

    def last_index(self) -> int:
        return self.base + len(self.log) - 1

    def term_at(self, index: int) -> int:
        return int(self.log[index - self.base]["term"])

    def has_entry(self, index: int, term: int) -> bool:
        return index <= self.last_index() and self.term_at(index) == term

    def set_entry(self, index: int, entry: Body) -> None:
        """Also deletes all later entries."""
        self.log[index - self.base :] = [entry]

    def flush(self) -> None:
        """No node restarts before part 3."""

    def end_of_log(self) -> Body:
        return {"last_index": self.last_index(), "last_term": self.log[-1]["term"]}

    def may_vote_for(self, request: Message) -> bool:
        return super().may_vote_for(request) and self.is_up_to_date(request["last_term"], request["last_index"])

    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return (last_term, last_index) >= (self.term_at(self.last_index()), self.last_index())

    def become_leader(self) -> None:
        self.next_index = dict.fromkeys(self.peers, self.last_index() + 1)
        self.match_index = dict.fromkeys(self.peers, 0)
        super().become_leader()

    def on_request(self, request: Message) -> None:
        if self.role != "leader":
            self.reply_error(request, 11, "this node is not the leader")
            return
        self.waiting[request["value"]] = request
        self.set_entry(self.last_index() + 1, {"term": self.epoch, "value": request["value"]})
        self.flush()
        for peer in self.peers:
            self.send_entries(peer)

    def send_entries(self, peer: str) -> None:
        next_index = self.next_index[peer]
        self.send_in_term(
            peer,
            "append_entries",
            prev_index=next_index - 1,
            prev_term=self.term_at(next_index - 1),
            entries=self.log[next_index - self.base :][: self.config.get("max_entries")],
            leader_commit=self.commit_index,
        )

    def receive_entries(self, request: Message) -> None:
        if not self.has_entry(request["prev_index"], request["prev_term"]):
            self.send_in_term(request.src, "result", success=False)
            return
        self.store_entries(request["prev_index"], request["entries"])
        last_new_index = request["prev_index"] + len(request["entries"])
        self.commit(min(request["leader_commit"], last_new_index))
        self.send_in_term(request.src, "result", success=True, index=last_new_index)

    def store_entries(self, prev_index: int, entries: list[Body]) -> None:
        for index, entry in enumerate(entries, prev_index + 1):
            if not self.has_entry(index, entry["term"]):
                self.set_entry(index, entry)
        if entries:
            self.flush()

    def on_result(self, result: Message) -> None:
        if self.role != "leader" or not self.is_current(result):
            return
        if result["success"]:
            self.on_success(result.src, result["index"])
        else:
            self.on_refusal(result.src)

    def on_success(self, peer: str, index: int) -> None:
        self.match_index[peer] = max(self.match_index[peer], index)
        self.next_index[peer] = self.match_index[peer] + 1
        self.advance_commit_index()

    def on_refusal(self, peer: str) -> None:
        self.next_index[peer] = max(1, self.next_index[peer] - 1)
        self.send_entries(peer)

    def advance_commit_index(self) -> None:
        for index in range(self.last_index(), self.commit_index, -1):
            if self.is_on_majority(index) and self.is_of_own_term(index):
                self.commit(index)
                return

    def is_on_majority(self, index: int) -> bool:
        return self.is_majority(1 + sum(matched >= index for matched in self.match_index.values()))

    def is_of_own_term(self, index: int) -> bool:
        return self.term_at(index) == self.epoch

    def commit(self, index: int) -> None:
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            self.apply(self.last_applied, self.log[self.last_applied - self.base]["value"])

    def apply(self, index: int, value: int) -> None:
        self.note("applied", index=index, value=value)
        if value in self.waiting:
            self.reply(self.waiting.pop(value), {"type": "propose_ok", "index": index})


class Persistence(Replication):
    """Part 3. The journal has a record for each vote and for each entry."""

    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        for record in journal:
            self.recover(record)

    def recover(self, record: Body) -> None:
        if "entry" in record:
            super().set_entry(record["index"], record["entry"])
        else:
            super().set_vote(record["term"], record["voted_for"])

    def set_vote(self, term: int, voted_for: str | None) -> None:
        super().set_vote(term, voted_for)
        self.append({"term": term, "voted_for": voted_for})
        self.sync()

    def set_entry(self, index: int, entry: Body) -> None:
        super().set_entry(index, entry)
        self.append({"index": index, "entry": entry})

    def flush(self) -> None:
        self.sync()


class Snapshots(Persistence):
    """Part 4. The snapshot consists of `base`, the term in `log[0]`, and `base_sum`."""

    def on_start(self, journal: list[Any]) -> None:
        self.sum = 0
        self.base_sum = 0
        super().on_start(journal)

    def recover(self, record: Body) -> None:
        if "log" in record:
            self.log = record["log"]
            self.restore(record["base"], record["sum"])
        else:
            super().recover(record)

    def restore(self, index: int, total: int) -> None:
        self.base = self.commit_index = self.last_applied = index
        self.base_sum = self.sum = total
        self.note("restored", index=index, sum=total)

    def apply(self, index: int, value: int) -> None:
        self.sum += value
        super().apply(index, value)

    def commit(self, index: int) -> None:
        super().commit(index)
        if "snapshot_after" in self.config and self.last_applied - self.base >= self.config["snapshot_after"]:
            self.take_snapshot()

    def take_snapshot(self) -> None:
        self.log = self.log_from(self.last_applied, self.term_at(self.last_applied))
        self.base = self.last_applied
        self.base_sum = self.sum
        self.write_snapshot()

    def log_from(self, index: int, term: int) -> list[Body]:
        """Returns the log that follows a snapshot whose last entry has this index and term."""
        later = self.log[index + 1 - self.base :] if self.has_entry(index, term) else []
        return [{"term": term}, *later]

    def write_snapshot(self) -> None:
        vote = {"term": self.epoch, "voted_for": self.voted_for}
        self.checkpoint([vote, {"base": self.base, "sum": self.base_sum, "log": self.log}])
        self.sync()

    def send_entries(self, peer: str) -> None:
        if self.next_index[peer] > self.base:
            super().send_entries(peer)
        else:
            self.send_in_term(peer, "install_snapshot", **self.snapshot())

    def snapshot(self) -> Body:
        return {"index": self.base, "last_term": self.term_at(self.base), "sum": self.base_sum}

    def receive_entries(self, request: Message) -> None:
        if request["prev_index"] >= self.base:
            super().receive_entries(request)
        else:
            # The snapshot is committed, so it matches the leader's log. The leader goes on from there.
            self.send_in_term(request.src, "result", success=True, index=self.base)

    def on_install_snapshot(self, request: Message) -> None:
        if not self.is_current(request):
            self.send_in_term(request.src, "result", success=False)
            return
        self.follow()
        if self.is_new_snapshot(request["index"]):
            self.install(request["index"], request["last_term"], request["sum"])
        self.send_in_term(request.src, "result", success=True, index=request["index"])

    def is_new_snapshot(self, index: int) -> bool:
        return index > self.last_applied

    def install(self, index: int, term: int, total: int) -> None:
        self.log = self.log_from(index, term)
        self.restore(index, total)
        self.write_snapshot()


if __name__ == "__main__":
    run(Snapshots)
