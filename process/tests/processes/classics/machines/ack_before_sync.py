"""A store with a log, which a thread syncs periodically. The mistake: it leaves the sync of a write until then."""

from __future__ import annotations

import threading
import time

from service import WRONG, Log, serve, spawn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from service import Body

FLUSH = 5.0


class Store:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        self.values: dict[str, str] = dict(self.log.recovered)
        spawn(self.flush)

    def flush(self) -> None:
        while True:
            time.sleep(FLUSH)
            self.log.sync()

    def handle(self, request: Body) -> Body:
        with self.mutex:
            if request["type"] == "get":
                return {"type": "get_ok", "value": self.values.get(request["key"])}
            self.log.append([request["key"], request["value"]])
            if not WRONG:
                self.log.sync()
            self.values[request["key"]] = request["value"]
            return {"type": "put_ok"}


serve(Store().handle)
