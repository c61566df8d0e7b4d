"""Nodes with one mistake each: `python3 wrong.py NAME`."""

from __future__ import annotations

import sys

from reference import Register, Version

from orrery import Body, Message, run


class IgnoresKeys(Register):
    def on_request(self, request: Message) -> None:
        super().on_request(Message(request.src, {**request.body, "key": ""}))


class NeverReplicates(Register):
    def on_request(self, request: Message) -> None:
        self.node_ids, self.peers = [self.id], []
        super().on_request(request)


class WaitsForAll(Register):
    def quorum(self) -> int:
        return len(self.node_ids)


class NeverResends(Register):
    def on_timer(self, name: str) -> None:
        """A phase waits for ever for lost messages."""


class ReadsLocally(Register):
    def on_request(self, request: Message) -> None:
        if request.type == "get":
            self.finish(request, self.version(request["key"]))
        else:
            super().on_request(request)


class SettlesForHalf(Register):
    def quorum(self) -> int:
        return (len(self.node_ids) + 1) // 2


class CountsDuplicates(Register):
    def on_answer(self, replica: str, answer: Body) -> None:
        super().on_answer(self.unique_name(), answer)


class TagsByLocalCounter(Register):
    def successor(self, newest: Version, put: Message) -> Version:
        return super().successor(self.version(put["key"]), put)


class TagsByClock(Register):
    def successor(self, newest: Version, put: Message) -> Version:
        return Version(round(self.now * 1e9), self.unique_name(), put["value"])


class BreaksNoTies(Register):
    def successor(self, newest: Version, put: Message) -> Version:
        return Version(newest.counter + 1, "", put["value"])


class OverwritesNewerVersions(Register):
    def store(self, key: str, version: Version) -> None:
        self.versions[key] = version
        self.persist(key)


class NeverWritesBack(Register):
    def needs_write_back(self, versions: list[Version]) -> bool:
        return False


class KeepsNoJournal(Register):
    def persist(self, key: str) -> None:
        """The version stays in memory."""


class NeverSyncs(Register):
    def sync(self) -> None:
        """A crash may lose acknowledged records."""


class AlwaysWritesBack(Register):
    def needs_write_back(self, versions: list[Version]) -> bool:
        """This is correct, but doubles the cost of most reads."""
        return True


class TakesEmptyForAbsent(Register):
    def finish(self, request: Message, version: Version) -> None:
        super().finish(request, version._replace(value=version.value or None))


class ReusesNames(Register):
    def unique_name(self) -> str:
        self.serial += 1
        return f"{self.id}.{self.serial}"


class WrapsItsCounter(Register):
    def successor(self, newest: Version, put: Message) -> Version:
        return super().successor(newest, put)._replace(counter=(newest.counter + 1) % 256)


MISTAKES: dict[str, type[Register]] = {
    "ignores-keys": IgnoresKeys,
    "never-replicates": NeverReplicates,
    "waits-for-all": WaitsForAll,
    "never-resends": NeverResends,
    "reads-locally": ReadsLocally,
    "settles-for-half": SettlesForHalf,
    "counts-duplicates": CountsDuplicates,
    "tags-by-local-counter": TagsByLocalCounter,
    "tags-by-clock": TagsByClock,
    "breaks-no-ties": BreaksNoTies,
    "overwrites-newer-versions": OverwritesNewerVersions,
    "never-writes-back": NeverWritesBack,
    "keeps-no-journal": KeepsNoJournal,
    "never-syncs": NeverSyncs,
    "always-writes-back": AlwaysWritesBack,
    "takes-empty-for-absent": TakesEmptyForAbsent,
    "reuses-names": ReusesNames,
    "wraps-its-counter": WrapsItsCounter,
}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in MISTAKES:
        sys.exit(f"usage: python3 wrong.py NAME, where NAME is one of {', '.join(MISTAKES)}")
    run(MISTAKES[sys.argv[1]])
