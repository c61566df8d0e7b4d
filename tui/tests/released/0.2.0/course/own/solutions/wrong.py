"""`python3 wrong.py NAME` is a node with one mistake."""

import sys

from orrery import run
from reference import Tickets


class NeverCounts(Tickets):
    step = 0


class CountsAlone(Tickets):
    def keeper(self) -> str:
        return self.id


class NeverSyncs(Tickets):
    def sync(self) -> None:
        pass


run({"never-counts": NeverCounts, "counts-alone": CountsAlone, "never-syncs": NeverSyncs}[sys.argv[1]])
