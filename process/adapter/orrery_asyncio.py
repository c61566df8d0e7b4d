"""Input and output that wait in the scheduler: the standard streams, `select`, and the event loop on top of them."""

from __future__ import annotations

import asyncio
import builtins
import concurrent.futures
import errno
import io
import os
import re
import select
import selectors
import sys
import traceback
from typing import Any, Callable, Iterable
from weakref import WeakKeyDictionary

from orrery_threads import SECOND, caller, is_program, patch, scheduler, serial_hash

STDIN, STDOUT, STDERR = range(3)
# A program may be about to await a task that has just failed. One that has waited this long counts as forgotten.
DEAD_AFTER = SECOND

_open, _read, _write, _select, _set_blocking = open, os.read, os.write, select.select, os.set_blocking


class Streams:
    """The program's standard streams, behind the functions that take file descriptors."""

    on_output: Callable[[bytes], None]

    def __init__(self) -> None:
        self.unread = bytearray()
        self.identities: dict[tuple[int, int], int] = {}

    def which(self, file: Any) -> int | None:
        """Returns the standard stream that a file or descriptor is, or is a duplicate of."""
        descriptor: int = file if isinstance(file, int) else file.fileno()
        if descriptor in (STDIN, STDOUT, STDERR):
            return descriptor
        status = os.fstat(descriptor)
        return self.identities.get((status.st_dev, status.st_ino))

    def take(self, size: int | None) -> bytes:
        """Reads one line at most, so that no buffer hides a line from `select`."""
        if not self.unread and size != 0:
            if os.get_blocking(STDIN):
                scheduler.block_until(lambda: self.unread)
            else:
                scheduler.poll()
        end = self.unread.find(b"\n") + 1
        data = bytes(self.unread[: end if size is None or size < 0 else min(size, end)])
        del self.unread[: len(data)]
        return data

    def read(self, descriptor: int, size: int) -> bytes:
        if self.which(descriptor) != STDIN:
            return _read(descriptor, size)
        data = self.take(size)
        if size and not data:
            raise BlockingIOError(errno.EAGAIN, os.strerror(errno.EAGAIN))
        return data

    def write(self, descriptor: int, data: bytes) -> int:
        if self.which(descriptor) != STDOUT:
            return _write(descriptor, data)
        self.on_output(bytes(data))
        return len(data)

    def set_blocking(self, descriptor: int, blocking: bool) -> None:
        # The result of a write must not depend on how fast the host reads.
        if self.which(descriptor) not in (STDOUT, STDERR):
            _set_blocking(descriptor, blocking)

    def open(self, file: Any, mode: str = "r", buffering: int = -1, *args: Any, **kwargs: Any) -> Any:
        stream = self.which(file) if isinstance(file, int) else file
        binary: Any
        if stream in (STDIN, "/dev/stdin"):
            binary = Input()
        elif stream not in (STDOUT, "/dev/stdout"):
            return _open(file, mode, buffering, *args, **kwargs)
        elif buffering == 0:
            binary = Output()
        else:
            # Standard output is a pipe, so a line stays in the buffer until the program flushes it.
            binary = io.BufferedWriter(Output(), buffering if buffering > 1 else io.DEFAULT_BUFFER_SIZE)
        return binary if "b" in mode else io.TextIOWrapper(binary, encoding="utf-8", line_buffering=buffering == 1)

    def ready(self, readers: list[Any], writers: list[Any]) -> tuple[list[Any], list[Any], list[Any]]:
        """Returns what `select` returns without waiting."""
        readable = [file for file in readers if self._is_readable(file)]
        writable = [file for file in writers if self.which(file) in (STDOUT, STDERR) or _select([], [file], [], 0)[1]]
        return readable, writable, []

    def _is_readable(self, file: Any) -> bool:
        try:
            stream = self.which(file)
        except (OSError, ValueError):
            return False  # Another thread has closed the file.
        if stream is None:
            return bool(_select([file], [], [], 0)[0])
        return stream == STDIN and bool(self.unread)

    def select(self, readers: Iterable[Any], writers: Iterable[Any], _: object, timeout: float | None = None) -> Any:
        files = list(readers), list(writers)
        if timeout is None or timeout > 0:
            scheduler.block_until(lambda: any(self.ready(*files)), timeout)
        elif not any(self.ready(*files)):
            scheduler.poll()
        return self.ready(*files)


streams = Streams()


class Input(io.BufferedIOBase):
    """`sys.stdin.buffer`. Python's own class would hold a real lock while it waits."""

    name = "<stdin>"

    def fileno(self) -> int:
        return STDIN

    def readable(self) -> bool:
        return True

    def readline(self, size: int | None = -1) -> bytes:
        return streams.take(size)

    def read1(self, size: int = -1) -> bytes:
        return streams.take(size)

    def read(self, size: int | None = -1) -> bytes:
        wanted = sys.maxsize if size is None or size < 0 else size
        data = b""
        while part := streams.take(wanted - len(data)):
            data += part
        return data


class Output(io.RawIOBase):
    """Standard output, below its buffers."""

    name = "<stdout>"

    def fileno(self) -> int:
        return STDOUT

    def writable(self) -> bool:
        return True

    def write(self, data: Any) -> int:
        return streams.write(STDOUT, data)


class Poll:
    """The result of `select.poll()`."""

    def __init__(self) -> None:
        self._masks: dict[int, int] = {}

    def register(self, file: Any, mask: int = select.POLLIN | select.POLLOUT) -> None:
        self._masks[file if isinstance(file, int) else file.fileno()] = mask

    modify = register

    def unregister(self, file: Any) -> None:
        del self._masks[file if isinstance(file, int) else file.fileno()]

    def poll(self, milliseconds: float | None = None) -> list[tuple[int, int]]:
        readers = [file for file, mask in self._masks.items() if mask & select.POLLIN]
        writers = [file for file, mask in self._masks.items() if mask & select.POLLOUT]
        timeout = None if milliseconds is None or milliseconds < 0 else milliseconds / 1000
        readable, writable, _ = streams.select(readers, writers, [], timeout)
        return [(file, select.POLLIN) for file in readable] + [(file, select.POLLOUT) for file in writable]


class Deadline(float):
    """The time of a callback, with the name of the function that waits for it."""

    name: str


class Future(asyncio.Future):  # type: ignore[type-arg]  # Python 3.8 cannot subscript the class.
    __hash__ = serial_hash


class Task(asyncio.Task):  # type: ignore[type-arg]
    __hash__ = serial_hash

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.add_done_callback(dead_tasks.add_task)


class DeadTasks:
    """The failed tasks whose exceptions nobody has asked for.

    asyncio reports such a task only when the program drops it, and a pool of threads never does.
    """

    def __init__(self) -> None:
        # The time at which each failed. A task that the program drops must remain free to report itself.
        self.tasks: WeakKeyDictionary[Any, int] = WeakKeyDictionary()
        self.jobs: dict[Any, int] = {}

    def add_task(self, task: Any) -> None:
        if task._log_traceback and is_mistake(task._exception):
            self.tasks[task] = scheduler.now

    def add_job(self, future: Any) -> None:
        if is_mistake(future._exception) and not getattr(future, "_orrery_asked", False):
            self.jobs[future] = scheduler.now

    def trace(self) -> str | None:
        """Returns the trace of one that has waited for long. It is the same in every process."""
        for task in [task for task in self.tasks if not task._log_traceback]:
            del self.tasks[task]
        for future, since in [*self.tasks.items(), *self.jobs.items()]:
            if scheduler.now - since >= DEAD_AFTER:
                error = future._exception
                calls = [call for call in traceback.extract_tb(error.__traceback__) if is_program(call.filename)]
                lines = traceback.format_list(calls) + traceback.format_exception_only(type(error), error)
                return re.sub("0x[0-9a-f]+", "0x..", "".join(lines))
        return None

    def watch_pools(self) -> None:
        pool, future = concurrent.futures.ThreadPoolExecutor, concurrent.futures.Future
        submit = pool.submit

        def submit_watched(*args: Any, **kwargs: Any) -> Any:
            job = submit(*args, **kwargs)
            job.add_done_callback(self.add_job)
            return job

        def asking(method: Callable[..., object]) -> Callable[..., object]:
            def ask(job: Any, timeout: float | None = None) -> object:
                job._orrery_asked = True
                self.jobs.pop(job, None)
                return method(job, timeout)

            return ask

        patch(pool, submit=submit_watched)
        patch(future, result=asking(future.result), exception=asking(future.exception))


dead_tasks = DeadTasks()


def is_mistake(error: BaseException | None) -> bool:
    """Tells a `KeyError` from a timeout, or an error of the program's own classes.

    A correct node may ignore those, as when it asks three peers and needs only the first two answers.
    """
    return isinstance(error, Exception) and type(error).__module__ == "builtins" and not isinstance(error, OSError)


class EventLoop(asyncio.SelectorEventLoop):
    """Python's event loop in virtual time."""

    _scheduled: list[asyncio.TimerHandle]

    def __init__(self, selector: object = None) -> None:
        virtual = selectors.SelectSelector()
        patch(virtual, _select=self._select)
        super().__init__(virtual)
        self._clock_resolution = 1 / SECOND

    def time(self) -> float:
        return scheduler.now / SECOND

    def create_future(self) -> Future:
        return Future(loop=self)

    def call_at(self, when: float, callback: Any, *args: Any, context: Any = None) -> Any:  # type: ignore[override]
        deadline = Deadline(when)
        deadline.name = caller()
        return super().call_at(deadline, callback, *args, context=context)

    async def shutdown_default_executor(self, timeout: float | None = None) -> None:
        """Does not wait. A worker that reads standard input would hold back the exception of the main task."""

    def _select(self, readers: set[int], writers: set[int], _: object, timeout: float | None) -> Any:
        files = sorted(readers), sorted(writers)
        if timeout == 0:
            # The loop has callbacks to run, which is rarely a sign of a busy loop.
            scheduler.poll(weight=4)
        else:
            name = getattr(self._scheduled[0].when(), "name", None) if self._scheduled else None
            scheduler.block_until(lambda: any(streams.ready(*files)), timeout, name)
        return streams.ready(*files)


def install(on_output: Callable[[bytes], None]) -> None:
    """Takes over the standard streams. The program reads `streams.unread`, and writes to `on_output`."""
    # A reader that bypasses this module finds an empty pipe, and cannot take the host's lines.
    reader, writer = os.pipe()
    os.dup2(reader, STDIN)
    os.close(reader)
    os.close(writer)
    for stream in (STDERR, STDOUT, STDIN):
        status = os.fstat(stream)
        streams.identities[status.st_dev, status.st_ino] = stream
    streams.on_output = on_output

    stdin, stdout = streams.open(STDIN), streams.open(STDOUT, "w")
    if getattr(sys.stdout, "write_through", False):
        # Python was started with `-u`, or with PYTHONUNBUFFERED.
        stdout = io.TextIOWrapper(streams.open(STDOUT, "wb", 0), encoding="utf-8", write_through=True)
    patch(sys, stdin=stdin, __stdin__=stdin, stdout=stdout, __stdout__=stdout)
    patch(os, read=streams.read, write=streams.write, set_blocking=streams.set_blocking)
    patch(builtins, open=streams.open)
    patch(io, open=streams.open)
    patch(select, select=streams.select, poll=Poll)
    patch(selectors.SelectSelector, _select=streams.select)
    patch(selectors, DefaultSelector=selectors.SelectSelector)

    patch(concurrent.futures.Future, __hash__=serial_hash)
    dead_tasks.watch_pools()
    patch(asyncio.tasks, Task=Task)
    patch(asyncio, SelectorEventLoop=EventLoop, new_event_loop=EventLoop)
    patch(asyncio.events, new_event_loop=EventLoop)
    policy = getattr(asyncio.unix_events, "_UnixDefaultEventLoopPolicy", None)
    if policy:
        patch(policy, _loop_factory=EventLoop)
