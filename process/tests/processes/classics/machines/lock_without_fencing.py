"""The worker that has the lease writes reports to a store. The mistake: the store accepts old fencing tokens."""

from __future__ import annotations

import sys
import threading
import time

from service import HOST, REFUSED, WRONG, Log, call, say, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from service import Body

LEASE = 15.0
WORK = 2.0
REST = 3.0


class Lock:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        saved: list[Any] = self.log.recovered[-1] if self.log.recovered else [None, 0]
        self.holder, self.token = saved
        # The holder may have renewed its lease just before a crash.
        self.expiry = time.monotonic() + LEASE

    def handle(self, request: Body) -> Body:
        with self.mutex:
            if self.holder is None or time.monotonic() >= self.expiry:
                self.holder, self.token = request["worker"], self.token + 1
                self.log.commit([self.holder, self.token])
            if self.holder != request["worker"]:
                return REFUSED
            self.expiry = time.monotonic() + LEASE
            return {"type": "grant", "token": self.token}


class Store:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        saved: list[Any] = self.log.recovered[-1] if self.log.recovered else [None, 0]
        self.report, self.token = saved
        say(f"recovered the report of token {self.token}")

    def handle(self, request: Body) -> Body:
        with self.mutex:
            if not WRONG and request["token"] < self.token:
                return REFUSED
            self.report, self.token = request["report"], request["token"]
            self.log.commit([self.report, self.token])
            say(f"stored the report of token {self.token}")
            return {"type": "written"}


def work() -> None:
    while True:
        asked_at = time.monotonic()
        reply = call("lock", {"type": "acquire", "worker": HOST})
        if reply["type"] == "grant" and time.monotonic() + WORK < asked_at + LEASE:
            time.sleep(WORK)
            call("store", {"type": "write", "report": f"by {HOST}", "token": reply["token"]})
        time.sleep(REST)


if sys.argv[1] == "worker":
    work()
else:
    serve(Lock().handle if sys.argv[1] == "lock" else Store().handle)
