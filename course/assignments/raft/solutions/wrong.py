"""Raft with one typical mistake each. `python3 wrong.py NAME` runs one."""

from __future__ import annotations

import sys
from typing import Any

from reference import Adder

from orrery import Body, Message, Node, run


class FixedTimeout(Adder):
    def reset_election_timer(self) -> None:
        self.set_timer("election", 0.2)


class OneHeartbeat(Adder):
    def replicate(self) -> None:
        super().replicate()
        self.cancel_timer("heartbeat")


class WaitsForAllVotes(Adder):
    def lead(self) -> None:
        if len(self.votes) == len(self.node_ids):
            super().lead()


class NeverStepsDown(Adder):
    def on_message(self, message: Message) -> None:
        if self.role != "leader" or message["term"] <= self.epoch:
            super().on_message(message)


class VotesTwice(Adder):
    def on_request_vote(self, message: Message) -> None:
        self.voted_for = None
        super().on_request_vote(message)


class RefusalResetsTimer(Adder):
    def on_request_vote(self, message: Message) -> None:
        super().on_request_vote(message)
        if self.role == "follower":
            self.reset_election_timer()


class CountsDuplicateVotes(Adder):
    def count_vote(self, voter: str) -> None:
        super().count_vote(f"vote {len(self.votes)}")


class CountsOldVotes(Adder):
    def on_stale_message(self, message: Message) -> None:
        if message.type == "vote" and self.role == "candidate":
            self.count_vote(message.src)
        super().on_stale_message(message)


class OnlyLeaderApplies(Adder):
    def commit(self, index: int) -> None:
        if self.role == "leader":
            super().commit(index)


class CommitsAlone(Adder):
    def index_on_majority(self) -> int:
        return self.log.last


class LongerLogWins(Adder):
    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return last_index >= self.log.last


class IgnoresPreviousTerm(Adder):
    def on_append_entries(self, message: Message) -> None:
        if self.log.base <= message["prev_index"] <= self.log.last:
            message.body["prev_term"] = self.log.term(message["prev_index"])
        super().on_append_entries(message)


class RepliesByIndex(Adder):
    def apply(self, index: int, command: Any) -> None:
        if index in self.waiting:
            self.reply(self.waiting.pop(index), {"type": "propose_ok", "index": index})
        super().apply(index, command)


class NeverBacksUp(Adder):
    def on_rejected(self, peer: str, next_index: int) -> None:
        """The next heartbeat repeats the message that was rejected."""


class ObeysOldLeaders(Adder):
    def on_stale_message(self, message: Message) -> None:
        if message.type == "append_entries" and self.role == "follower":
            self.on_append_entries(message)
        else:
            super().on_stale_message(message)


class AlwaysTruncates(Adder):
    def merge(self, previous: int, entries: list[Body]) -> None:
        if previous >= self.log.base and previous + len(entries) >= self.commit_index:
            self.write_entries(previous, entries)


class AppendsDuplicates(Adder):
    def merge(self, previous: int, entries: list[Body]) -> None:
        if entries and self.log.matches(previous + 1, entries[0]["term"]):
            self.write_entries(self.log.last, entries)
        else:
            super().merge(previous, entries)


class ForgetsVote(Adder):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal)
        self.voted_for = None


class VotesBeforeSync(Adder):
    def grant_vote(self, candidate: str) -> None:
        self.tell(candidate, "vote")
        self.write_vote(self.epoch, candidate)
        self.reset_election_timer()


class ForgetsLog(Adder):
    def recover(self, record: Body) -> None:
        if "entries" not in record:
            super().recover(record)


class NeverSyncsEntries(Adder):
    def persist(self, record: Body) -> None:
        self.append(record)
        if "entries" not in record:
            self.sync()


class CommitsOldTerms(Adder):
    def advance_commit_index(self) -> None:
        self.commit(self.index_on_majority())


class CompactsOnlyMemory(Adder):
    def write_snapshot(self) -> None:
        self.persist({"snapshot": self.snapshot})


class NeverSendsSnapshots(Adder):
    def send_entries(self, peer: str) -> None:
        self.next_index[peer] = max(self.next_index[peer], self.log.base + 1)
        super().send_entries(peer)

    def on_rejected(self, peer: str, next_index: int) -> None:
        super().on_rejected(peer, max(next_index, self.log.base + 1))


class InstallsOldSnapshots(Adder):
    def on_install_snapshot(self, message: Message) -> None:
        if message["snapshot"]["index"] < self.commit_index:
            self.log.entries = []
            self.install(message["snapshot"])
            self.write_snapshot()
        super().on_install_snapshot(message)


class SnapshotCoversWholeLog(Adder):
    def take_snapshot(self) -> None:
        self.commit_index = self.log.last
        super().take_snapshot()


class CheckpointOmitsTerm(Adder):
    def checkpoint(self, records: list[Any]) -> None:
        super().checkpoint([record for record in records if "term" not in record])


class CommitsUncheckedEntries(Adder):
    def on_append_entries(self, message: Message) -> None:
        super().on_append_entries(message)
        if self.log.matches(message["prev_index"], message["prev_term"]):
            self.commit(min(message["commit_index"], self.log.last))


class CountsOldReplies(Adder):
    def on_stale_message(self, message: Message) -> None:
        super().on_stale_message(message)
        if message.type == "accepted" and self.role == "leader":
            self.on_accepted(message.src, min(message["index"], self.log.last))


class LeaderSkipsSync(Adder):
    def persist(self, record: Body) -> None:
        self.append(record)
        if self.role != "leader":
            self.sync()


class CheckpointOmitsVote(Adder):
    def checkpoint(self, records: list[Any]) -> None:
        super().checkpoint([{"term": self.epoch, "voted_for": None}, *records[1:]])


class AcceptsBelowSnapshot(Adder):
    def merge(self, previous: int, entries: list[Body]) -> None:
        if previous >= self.log.base:
            super().merge(previous, entries)

    def commit(self, index: int) -> None:
        super().commit(min(index, self.log.last))


class RestoresLate(Adder):
    def restore(self, index: int, state: Any) -> None:
        if self.leader is None:
            super().restore(index, state)
        else:
            self.set_timer("restore", 0.002)

    def on_timer(self, name: str) -> None:
        if name == "restore":
            super().restore(self.snapshot["index"], self.snapshot["state"])
        else:
            super().on_timer(name)


class ComparesOnlySnapshots(Adder):
    def on_install_snapshot(self, message: Message) -> None:
        if message["snapshot"]["index"] > self.log.base:
            self.commit_index = self.log.base
        super().on_install_snapshot(message)


class SnapshotDropsLog(Adder):
    def install(self, snapshot: Body) -> None:
        super().install(snapshot)
        self.log.entries = []


class SnapshotHasCurrentTerm(Adder):
    def on_install_snapshot(self, message: Message) -> None:
        message["snapshot"]["term"] = message["term"]
        super().on_install_snapshot(message)


class SendsOldSnapshot(Adder):
    outgoing: Body = {}

    def tell(self, peer: str, kind: str, **fields: Any) -> None:
        if kind == "install_snapshot":
            fields["snapshot"] = self.outgoing = self.outgoing or self.snapshot
        super().tell(peer, kind, **fields)


class NeverSavesVotes(Adder):
    def grant_vote(self, candidate: str) -> None:
        self.voted_for = candidate
        self.reset_election_timer()
        self.tell(candidate, "vote")


class SavesVoteOnlyWithTerm(NeverSavesVotes):
    def on_message(self, message: Message) -> None:
        self.has_new_term = message["term"] > self.epoch
        super().on_message(message)

    def grant_vote(self, candidate: str) -> None:
        if self.has_new_term:
            self.write_vote(self.epoch, candidate)
        super().grant_vote(candidate)


class LateReplyLowersTerm(Adder):
    def on_stale_message(self, message: Message) -> None:
        super().on_stale_message(message)
        if message.type == "newer_term":
            self.enter_term(message["term"])


class ChecksTermOfOneFollower(Adder):
    def advance_commit_index(self) -> None:
        highest = max(self.match_index.values())
        if highest > self.commit_index and self.log.term(highest) == self.epoch:
            self.commit(self.index_on_majority())


class KeepsMatchIndex(Adder):
    def lead(self) -> None:
        before = self.match_index
        super().lead()
        self.match_index.update({peer: min(index, self.log.last) for peer, index in before.items()})


class NextIndexSticks(Adder):
    """The leader backs up to its snapshot, but never into it."""

    def on_rejected(self, peer: str, next_index: int) -> None:
        super().on_rejected(peer, max(next_index, self.log.base + 1))


class ComparesTermsAsText(Adder):
    def is_up_to_date(self, last_term: int, last_index: int) -> bool:
        return (str(last_term), last_index) >= (str(self.log.term(self.log.last)), self.log.last)


class WaitsEverLonger(Adder):
    def reset_election_timer(self) -> None:
        failed_terms = self.epoch - self.log.term(self.log.last)
        self.set_timer("election", self.random.uniform(0.15, 0.3) * 1.5 ** max(0, failed_terms - 30))


class WrapsTheIndexOfReplies(Adder):
    def reply(self, request: Message, body: Body) -> None:
        if "index" in body:
            body = {**body, "index": body["index"] % 1024}
        super().reply(request, body)


class ReadsOnlyPartOfTheJournal(Adder):
    def on_start(self, journal: list[Any]) -> None:
        super().on_start(journal[:128])


MISTAKES: dict[str, type[Node]] = {
    "fixed-timeout": FixedTimeout,
    "one-heartbeat": OneHeartbeat,
    "waits-for-all-votes": WaitsForAllVotes,
    "never-steps-down": NeverStepsDown,
    "votes-twice": VotesTwice,
    "refusal-resets-timer": RefusalResetsTimer,
    "counts-duplicate-votes": CountsDuplicateVotes,
    "counts-old-votes": CountsOldVotes,
    "only-leader-applies": OnlyLeaderApplies,
    "commits-alone": CommitsAlone,
    "longer-log-wins": LongerLogWins,
    "ignores-previous-term": IgnoresPreviousTerm,
    "replies-by-index": RepliesByIndex,
    "never-backs-up": NeverBacksUp,
    "obeys-old-leaders": ObeysOldLeaders,
    "always-truncates": AlwaysTruncates,
    "appends-duplicates": AppendsDuplicates,
    "forgets-vote": ForgetsVote,
    "votes-before-sync": VotesBeforeSync,
    "forgets-log": ForgetsLog,
    "never-syncs-entries": NeverSyncsEntries,
    "commits-old-terms": CommitsOldTerms,
    "compacts-only-memory": CompactsOnlyMemory,
    "never-sends-snapshots": NeverSendsSnapshots,
    "installs-old-snapshots": InstallsOldSnapshots,
    "snapshot-covers-whole-log": SnapshotCoversWholeLog,
    "checkpoint-omits-term": CheckpointOmitsTerm,
    "commits-unchecked-entries": CommitsUncheckedEntries,
    "counts-old-replies": CountsOldReplies,
    "leader-skips-sync": LeaderSkipsSync,
    "checkpoint-omits-vote": CheckpointOmitsVote,
    "accepts-below-snapshot": AcceptsBelowSnapshot,
    "restores-late": RestoresLate,
    "compares-only-snapshots": ComparesOnlySnapshots,
    "snapshot-drops-log": SnapshotDropsLog,
    "snapshot-has-current-term": SnapshotHasCurrentTerm,
    "sends-old-snapshot": SendsOldSnapshot,
    "never-saves-votes": NeverSavesVotes,
    "saves-vote-only-with-term": SavesVoteOnlyWithTerm,
    "late-reply-lowers-term": LateReplyLowersTerm,
    "checks-term-of-one-follower": ChecksTermOfOneFollower,
    "keeps-match-index": KeepsMatchIndex,
    "next-index-sticks": NextIndexSticks,
    "compares-terms-as-text": ComparesTermsAsText,
    "waits-ever-longer": WaitsEverLonger,
    "wraps-the-index-of-replies": WrapsTheIndexOfReplies,
    "reads-only-part-of-the-journal": ReadsOnlyPartOfTheJournal,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
