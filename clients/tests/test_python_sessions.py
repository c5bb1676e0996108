"""Tests the reads and sessions of the Python package: consistency, replicas, silent connections, closing and forks."""

from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import math
import multiprocessing
import sys
import threading
import unittest
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import cairn
import cairn.aio
from servers import Proxy
from support import PATIENCE_S, ROOT, LedgerTest, attempts

RECORDED = cairn.hash_document(b"a recorded document")
ABSENT = cairn.hash_document(b"an absent document")
#: More entries than a client reads from the log without being told to.
LONG_LOG = 10_001


def catch_up(watch: Iterator[cairn.Change]) -> list[cairn.Change]:
    """The changes before the next "current"."""
    return list(itertools.takewhile(lambda change: change.event != "current", watch))


def next_write(watch: Iterator[cairn.Change]) -> str | None:
    return next(change for change in watch if change.event == "write").versions[0].text


class SessionTest(LedgerTest):
    """Has a register with one value."""

    office: str

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        key = cairn.Key.read(cls.key())
        cls.office = key.public_key
        with cls.connect() as ledger:
            ledger.put("licence/1", "valid", key, public=True)
            ledger.record("evidence", {"hash": RECORDED}, key)

    def reads(self, ledger: cairn.Ledger) -> list[Callable[[], Any]]:
        """The reads that are linearizable by default."""
        return [
            lambda: ledger.get(self.office, "licence/1").text,
            lambda: ledger.history(self.office, "licence/1").text,
            lambda: ledger.list_values(self.office).values["licence/1"].text,
            lambda: ledger.get_many(self.office, ["licence/1"]).values["licence/1"].text,
            lambda: ledger.document(ABSENT).value,
        ]

    def assert_reads(self, ledger: cairn.Ledger) -> None:
        self.assertEqual([read() for read in self.reads(ledger)], ["valid"] * 4 + [None])

    def assert_final(self, call: Callable[[], Any], cause: str, message: str = "") -> None:
        with self.assertRaisesRegex(cairn.CairnError, message) as raised:
            call()
        error = raised.exception
        self.assertEqual((type(error), error.cause, error.retryable), (cairn.CairnError, cause, False), error)


class Sessions(SessionTest):
    up_flags = ("--replicas", "1")

    def hanging(self) -> tuple[cairn.Ledger, Callable[[], None], threading.Event]:
        """A session without a timeout, a function that stops its node's responses, and the event that one is missing."""
        is_hanging, is_waiting = threading.Event(), threading.Event()

        def swallow(response: bytes) -> bytes:
            if not is_hanging.is_set():
                return response
            is_waiting.set()
            return b""

        proxy = Proxy(self.nodes[0], swallow)
        self.addCleanup(proxy.close)
        return cairn.connect([proxy.address], self.chain_id, timeout=math.inf), is_hanging.set, is_waiting

    def test_a_session_at_another_node_sees_each_write_at_once(self) -> None:
        key = cairn.Key.read(self.key("author-2"))
        writer, *readers = [cairn.connect([node], self.chain_id) for node in self.nodes]
        for count in map(str, range(10)):
            writer.put("counter", count, key, public=True)
            self.assertEqual([reader.get(key.public_key, "counter").text for reader in readers], [count] * 3)

    def test_a_local_session_covers_the_write_of_another_session(self) -> None:
        key = cairn.Key.read(self.key("shop"))
        writer = cairn.connect(self.nodes[:1], self.chain_id)
        reader = cairn.connect(self.nodes[-1:], self.chain_id, local=True)
        with ThreadPoolExecutor() as pool:

            def read_after(leaf_index: int) -> str | None:
                reader.cover(leaf_index)
                return reader.get(key.public_key, "covered").text

            # The reader learns the leaf before the write exists, so only waiting gives it the value.
            text = pool.submit(read_after, writer.size())
            writer.put("covered", "valid", key, public=True)
            self.assertEqual(text.result(), "valid")

    def test_asyncio_has_every_method(self) -> None:
        key = cairn.Key.read(self.key("station"))

        async def work() -> None:
            async with await cairn.aio.connect(self.nodes, self.chain_id) as ledger:
                self.assertEqual([name for name in dir(cairn.Ledger) if name[0] != "_" and not hasattr(ledger, name)], [])
                written = await asyncio.gather(*(ledger.put(name, "valid", key, public=True) for name in "ab"))
                pages = ledger.list_pages(key.public_key)
                self.assertEqual([name async for page in pages for name in page], ["a", "b"])
                self.assertEqual(pages.summary.rests_on, "log")
                logged = [entry["entry_id"] async for entry in ledger.entries()]
                self.assertCountEqual(logged[-2:], [version.entry_id for version in written])
                async with ledger.list_pages(key.public_key) as unfinished:
                    await unfinished.__anext__()
                with self.assertRaisesRegex(cairn.CairnError, "closed"):
                    await unfinished.__anext__()
            with self.assertRaisesRegex(cairn.CairnError, "SESSION_CLOSED"):
                await ledger.size()

        asyncio.run(work())

    def test_asyncio_ends_a_cancelled_call_and_a_cancelled_watch_loses_nothing(self) -> None:
        key = cairn.Key.read(self.key("health"))

        async def cancel_a_call() -> None:
            blocking, hang, is_waiting = self.hanging()
            hang()
            with blocking:
                put = asyncio.ensure_future(cairn.aio.Ledger(blocking).put("hanging", "valid", key, public=True))
                self.assertTrue(await asyncio.to_thread(is_waiting.wait, PATIENCE_S))
                put.cancel()
                # The task ends only with its thread, and the session has no timeout.
                await asyncio.wait([put], timeout=PATIENCE_S)
                self.assertTrue(put.cancelled())

        async def cancel_a_watch() -> None:
            async with await cairn.aio.connect(self.nodes, self.chain_id) as ledger:
                follower = ledger.follow(await ledger.size(), pause=0.01)
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(follower.__anext__(), 0.2)
                written = await ledger.put("followed", "valid", key, public=True)
                self.assertEqual((await follower.__anext__())["entry_id"], written.entry_id)
                asyncio.get_running_loop().call_later(0.2, follower.close)
                self.assertEqual([entry async for entry in follower], [])

        asyncio.run(cancel_a_watch())
        asyncio.run(cancel_a_call())

    def test_only_a_member_serves_registers_and_the_absence_of_a_document(self) -> None:
        (replica,) = set(self.awaited) - set(self.nodes)
        alone = cairn.connect([replica], self.chain_id, timeout=math.inf)
        *register_reads, absence = self.reads(alone)
        for read in register_reads:
            self.assert_final(read, "MEMBERS_ONLY", "replicas do not serve registers")
        self.assert_final(lambda: next(alone.watch(self.office)), "MEMBERS_ONLY", "a member's node")
        self.assert_final(absence, "MEMBERS_ONLY", "local=True")
        self.assertEqual(alone.document(RECORDED).value["author"], self.office)
        self.assertIsNone(cairn.connect([replica], self.chain_id, local=True).document(ABSENT).value)
        self.assert_reads(cairn.connect([replica, self.nodes[0]], self.chain_id))

    def test_a_read_a_write_and_a_watch_continue_after_their_connections_were_forgotten(self) -> None:
        proxy = Proxy(self.nodes[0])
        self.addCleanup(proxy.close)
        key = cairn.Key.read(self.key("author-3"))
        with cairn.connect([proxy.address], self.chain_id) as ledger, ledger.watch(key.public_key) as watch:
            catch_up(watch)
            proxy.forget()
            self.assertEqual(ledger.get(self.office, "licence/1").text, "valid")
            proxy.forget()
            with ThreadPoolExecutor() as pool:
                delivered = pool.submit(next_write, watch)
                ledger.put("forgotten", "valid", key, public=True)
                self.assertEqual(delivered.result(), "valid")

    def test_a_waiting_watch_ends_when_it_or_its_session_is_closed(self) -> None:
        for method, closes_session in itertools.product(("watch", "follow"), (False, True)):
            with self.subTest(method=method, closes_session=closes_session), ThreadPoolExecutor() as pool:
                ledger, hang, is_waiting = self.hanging()
                watch = ledger.watch(self.office) if method == "watch" else ledger.follow()
                hang()
                items = pool.submit(list, watch)
                self.assertTrue(is_waiting.wait(PATIENCE_S))
                with self.assertRaisesRegex(cairn.Usage, "another thread"):
                    next(watch)
                (ledger if closes_session else watch).close()
                self.assertEqual((items.result(PATIENCE_S), list(watch)), ([], []))

    def test_a_with_block_closes_only_its_watch_or_session(self) -> None:
        with ThreadPoolExecutor() as pool, cairn.connect(self.nodes, self.chain_id) as ledger:
            paused = pool.submit(list, ledger.follow(ledger.size(), pause=math.inf))
            with ledger.watch(self.office) as watch:
                self.assertEqual(next_write(watch), "valid")
            self.assertEqual(list(watch), [])
            self.assert_reads(ledger)
            self.assertFalse(paused.done())
        self.assertEqual(paused.result(), [])
        for call in [*self.reads(ledger), ledger.follow, lambda: ledger.watch(self.office), lambda: next(ledger.entries())]:
            self.assert_final(call, "SESSION_CLOSED")

    def test_a_close_fails_a_read_that_waits(self) -> None:
        ledger, hang, is_waiting = self.hanging()
        hang()
        with ThreadPoolExecutor() as pool:
            waiting = [pool.submit(read) for read in self.reads(ledger)]
            self.assertTrue(is_waiting.wait(PATIENCE_S))
            ledger.close()
            for read in waiting:
                self.assert_final(read.result, "SESSION_CLOSED")

    def test_watches_continue_in_a_forked_process_and_in_its_parent(self) -> None:
        key = cairn.Key.read(self.key("author-4"))
        ledger = cairn.connect(self.nodes, self.chain_id)
        first = ledger.put("forked", "by the parent", key, public=True)
        watch, follower = ledger.watch(key.public_key), ledger.follow(first.leaf_index, pause=0.01)
        self.assertEqual((next_write(watch), next(follower)["leaf_index"]), ("by the parent", first.leaf_index))

        def read_on() -> None:
            self.assertEqual((next_write(watch), next(follower)["leaf_index"]), ("by the child", first.leaf_index + 1))

        def child() -> None:
            ledger.put("forked", "by the child", key, public=True)
            read_on()
            ledger.close()
            self.assertEqual(list(watch), [])

        process = multiprocessing.get_context("fork").Process(target=child)
        process.start()
        self.addCleanup(process.kill)
        process.join(PATIENCE_S)
        self.assertEqual(process.exitcode, 0)
        read_on()

    def test_a_very_large_timeout_means_no_limit(self) -> None:
        key = cairn.Key.read(self.key("registrar"))
        for timeout in (sys.maxsize, 1e300, math.inf):
            with cairn.connect(self.nodes, self.chain_id, timeout=timeout, max_age=timeout) as ledger:
                ledger.put("timeout", str(timeout), key, public=True)
                self.assertEqual(ledger.get(key.public_key, "timeout").text, str(timeout))
        for timeout in (-1, math.nan):
            with self.assertRaisesRegex(cairn.Usage, "the timeout must be seconds"):
                cairn.connect(self.nodes, self.chain_id, timeout=timeout)

    def test_without_a_quorum_only_local_reads_have_a_result(self) -> None:
        node, *others = self.nodes
        # A busy machine may need longer to connect.
        for _ in attempts("a connection"):
            with contextlib.suppress(cairn.Unknown):
                strict = cairn.connect([node], self.chain_id, timeout=4)
                break
        self.addCleanup(self.start_nodes)
        for other in others:
            self.stop_node(other)
        self.assert_reads(cairn.connect([node], self.chain_id, local=True))
        self.assert_reads(cairn.connect([node], self.chain_id, max_age=600))
        self.assertEqual(strict.document(RECORDED).value["author"], self.office)
        self.assertEqual(strict.code(ABSENT).effective_status, "never-issued")
        self.assertEqual(next_write(strict.watch(self.office)), "valid")
        for read in self.reads(strict):
            with self.assertRaisesRegex(cairn.Unknown, "local=True") as raised:
                read()
            self.assertEqual(raised.exception.cause, "READ_NOT_CONFIRMED")


class LongLog(SessionTest):
    # Before edition 10, each value has an entry of its own.
    up_flags = ("--nodes", "3", "--rules", "9")

    def test_a_long_log_is_read_only_on_request_in_both_libraries(self) -> None:
        alone = cairn.connect(self.nodes[:1], self.chain_id)
        self.assertEqual(alone.list_values(self.office).rests_on, "log")
        values = {f"n{number}": "x" for number in range(LONG_LOG)}
        self.connect().put_many(values, cairn.Key.read(self.key("author-2")), public=True, allow_confusable=True)
        self.settle()

        choices = "without_index=True or trust_one_index=True"
        self.assert_final(lambda: alone.list_values(self.office), "TOO_FEW_INDEXES", choices)
        self.assert_final(lambda: next(alone.watch(self.office)), "TOO_FEW_INDEXES", choices)
        for ledger, options, rests_on in [
            (self.connect(), {}, "two-indexes"),
            (alone, {"trust_one_index": True}, "one-index"),
            (alone, {"without_index": True}, "log"),
        ]:
            listing = ledger.list_values(self.office, **options)
            self.assertEqual((list(listing.values), listing.rests_on), (["licence/1"], rests_on))
            self.assertEqual(next(ledger.watch(self.office, **options)).rests_on, rests_on)

        program = f"""const {{ cairn }} = await import("{ROOT}/clients/tests/package.mjs");
            const ledger = await cairn.connect("{self.nodes[0]}");
            const first = async (watch) => (await watch.next()).value;
            const outcome = (call) => call.then(({{ rests_on }}) => rests_on, ({{ cause, retryable }}) => [cause, retryable]);
            console.log(JSON.stringify([
              await outcome(ledger.listValues("{self.office}")),
              await outcome(first(ledger.watch("{self.office}"))),
              await outcome(ledger.listValues("{self.office}", {{ trustOneIndex: true }})),
              await outcome(first(ledger.watch("{self.office}", {{ withoutIndex: true }}))),
            ]));"""
        outcomes = json.loads(self.run_program("node", "--input-type=module", "--eval", program))
        self.assertEqual(outcomes, [["TOO_FEW_INDEXES", False], ["TOO_FEW_INDEXES", False], "one-index", "log"])


if __name__ == "__main__":
    unittest.main()
