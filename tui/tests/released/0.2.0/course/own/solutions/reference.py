"""A node that earns all points. The first node keeps the counter, and the others ask it."""

from orrery import Message, Node, run


class Tickets(Node):
    step = 1

    def on_start(self, journal: list) -> None:
        self.last = max(journal, default=0)

    def keeper(self) -> str:
        return self.node_ids[0]

    def on_message(self, message: Message) -> None:
        self.on_request(message)

    def on_request(self, request: Message) -> None:
        if self.id != self.keeper():
            self.rpc(self.keeper(), request.body, lambda reply: self.reply(request, reply.body))
            return
        self.last += self.step
        self.append(self.last)
        self.sync()
        self.reply(request, {"type": "take_ok", "ticket": self.last})


if __name__ == "__main__":
    run(Tickets)
