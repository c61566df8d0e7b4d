"""The cache that has the lease answers reads alone. The mistake: it counts the lease from the grant's arrival."""

from __future__ import annotations

import sys
import threading
import time

from service import HOST, REFUSED, WRONG, Log, call, serve, spawn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from service import Body

LEASE = 15.0
MARGIN = 1.5  # For clocks that run at different rates.
RENEWAL = 4.0


class Origin:
    """Keeps the values and grants the lease. Only the holder may write."""

    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        saved: list[Any] = self.log.recovered[-1] if self.log.recovered else [None, {}]
        self.holder, self.values = saved
        # The holder may have renewed its lease just before a crash.
        self.expiry = time.monotonic() + LEASE

    def handle(self, request: Body) -> Body:
        with self.mutex:
            if request["type"] == "acquire" and (self.holder is None or time.monotonic() >= self.expiry):
                self.holder = request["cache"]
                self.log.commit([self.holder, self.values])
            if self.holder != request["cache"]:
                return REFUSED
            if request["type"] == "acquire":
                self.expiry = time.monotonic() + LEASE
            else:
                self.values = {**self.values, request["key"]: request["value"]}
                self.log.commit([self.holder, self.values])
            return {"type": "ok", "values": self.values}


class Cache:
    def __init__(self) -> None:
        self.calling = threading.Lock()  # One call at a time, so that no reply replaces newer values.
        self.values: dict[str, str] = {}
        self.valid_until = float("-inf")
        spawn(self.renew)

    def renew(self) -> None:
        while True:
            with self.calling:
                asked_at = time.monotonic()
                reply = call("origin", {"type": "acquire", "cache": HOST})
                if reply["type"] == "ok":
                    self.values = reply["values"]
                    self.valid_until = (time.monotonic() if WRONG else asked_at) + LEASE - MARGIN
            time.sleep(RENEWAL)

    def has_lease(self) -> bool:
        return time.monotonic() < self.valid_until

    def handle(self, request: Body) -> Body:
        if not self.has_lease():
            return REFUSED
        if request["type"] == "get":
            return {"type": "get_ok", "value": self.values.get(request["key"])}
        # Writes must not pile up in front of the renewal.
        if not self.calling.acquire(timeout=2.0):
            return REFUSED
        try:
            reply = call("origin", {**request, "cache": HOST})
            if reply["type"] != "ok":
                return reply
            self.values = reply["values"]
            return {"type": "put_ok"}
        finally:
            self.calling.release()


serve(Origin().handle if sys.argv[1] == "origin" else Cache().handle)
