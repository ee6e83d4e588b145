"""What differs between Linux and Windows. There a queue's descriptor is a socket, and nothing forks."""
import os
import select
import sys
import threading
from collections.abc import Callable
from contextlib import suppress

if sys.platform == "win32":
    import socket

    def call_after_fork(call: Callable[[], None]) -> None:
        pass

    def start_thread(name: str, run: Callable[[], object]) -> None:
        threading.Thread(target=run, name=name, daemon=True).start()

    def wait_until_readable(descriptor: int) -> None:
        select.select([descriptor], [], [])

    async def until_readable(descriptor: int) -> None:
        """The default loop has no `add_reader`. So a thread waits; those of the loop's executor are too few."""
        import asyncio

        loop, ready, is_over = asyncio.get_running_loop(), asyncio.Event(), threading.Event()

        def wait(own: socket.socket) -> None:
            with own, suppress(OSError):  # the caller's next read says what is wrong
                while not is_over.is_set() and not select.select([own], [], [], 0.5)[0]:
                    pass
            with suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(ready.set)

        own = socket.fromfd(descriptor, socket.AF_INET, socket.SOCK_STREAM)  # outlives a close
        start_thread("weft watch", lambda: wait(own))
        try:
            await ready.wait()
        finally:
            is_over.set()

else:
    import signal

    def call_after_fork(call: Callable[[], None]) -> None:
        os.register_at_fork(after_in_child=call)

    def start_thread(name: str, run: Callable[[], object]) -> None:
        """Like the library's threads, it takes none of the program's signals."""
        faults = {signal.SIGSEGV, signal.SIGBUS, signal.SIGFPE, signal.SIGILL, signal.SIGABRT, signal.SIGTRAP}
        before = signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals() - faults)
        try:
            threading.Thread(target=run, name=name, daemon=True).start()
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, before)

    def wait_until_readable(descriptor: int) -> None:
        waiting = select.poll()
        waiting.register(descriptor, select.POLLIN)
        waiting.poll()

    async def until_readable(descriptor: int) -> None:
        import asyncio

        loop, ready = asyncio.get_running_loop(), asyncio.Event()
        own = os.dup(descriptor)  # outlives a close
        try:
            loop.add_reader(own, ready.set)
            await ready.wait()
        finally:
            loop.remove_reader(own)
            os.close(own)
