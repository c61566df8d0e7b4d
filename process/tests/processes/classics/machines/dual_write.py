"""A service stores each order, and tells shipping about it. The mistake: it has no outbox for that message."""

from __future__ import annotations

import sys
import threading
import time

from service import WRONG, Log, call, say, serve, spawn

TYPE_CHECKING = False
if TYPE_CHECKING:
    from service import Body

RETRY = 5.0


class Orders:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        self.orders: set[str] = set()
        self.outbox: set[str] = set()
        for record in self.log.recovered:
            self.apply(record)
        say(f"knows {len(self.orders)} orders")
        spawn(self.relay)

    def apply(self, record: Body) -> None:
        if "order" in record:
            self.orders.add(record["order"])
        if "outbox" in record:
            self.outbox.add(record["outbox"])
        if "delivered" in record:
            self.outbox.discard(record["delivered"])

    def publish(self, orders: list[str]) -> None:
        if call("shipping", {"type": "ship", "orders": orders})["type"] == "accepted":
            with self.mutex:
                for order in sorted(self.outbox.intersection(orders)):
                    # This needs no sync: if it is lost, shipping gets the order again.
                    self.log.append({"delivered": order})
                    self.apply({"delivered": order})

    def relay(self) -> None:
        while True:
            time.sleep(RETRY)
            with self.mutex:
                orders = sorted(self.outbox)
            if orders:
                self.publish(orders)

    def handle(self, request: Body) -> Body:
        order = f"{request['src']}.{request['msg_id']}"
        record = {"order": order} if WRONG else {"order": order, "outbox": order}
        with self.mutex:
            self.log.commit(record)
            self.apply(record)
            say(f"knows {len(self.orders)} orders")
        self.publish([order])
        return {"type": "order_ok"}


class Shipping:
    def __init__(self) -> None:
        self.mutex = threading.Lock()
        self.log = Log()
        self.orders: set[str] = {order for batch in self.log.recovered for order in batch}
        say(f"knows {len(self.orders)} orders")

    def handle(self, request: Body) -> Body:
        with self.mutex:
            self.log.commit(request["orders"])
            self.orders.update(request["orders"])
            say(f"knows {len(self.orders)} orders")
        return {"type": "accepted"}


serve(Orders().handle if sys.argv[1] == "orders" else Shipping().handle)
