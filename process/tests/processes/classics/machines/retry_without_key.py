"""A shop retries a charge after a timeout. The mistake: the payment service has no idempotency key."""

from __future__ import annotations

import sys
import threading
import time
from collections import Counter

from service import UNKNOWN, WRONG, Log, call, say, serve

TYPE_CHECKING = False
if TYPE_CHECKING:
    from service import Body

ATTEMPTS = 4
BACKOFF = 1.0


def buy(request: Body) -> Body:
    order = f"{request['src']}.{request['msg_id']}"
    for _ in range(ATTEMPTS):
        if call("payments", {"type": "charge", "order": order})["type"] == "charged":
            return {"type": "buy_ok"}
        time.sleep(BACKOFF)
    return UNKNOWN


class Payments:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        self.charges: Counter[str] = Counter(self.log.recovered)

    def handle(self, request: Body) -> Body:
        order = request["order"]
        with self.mutex:
            if WRONG or order not in self.charges:
                self.log.commit(order)
                self.charges[order] += 1
                say(f"charge {self.charges[order]} of order {order}")
        return {"type": "charged"}


serve(buy if sys.argv[1] == "shop" else Payments().handle)
