"""Tests that failures are noticed, whatever the patience, and that their logs are kept."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from . import commands, expectations, results
from .expectations import Never, NotYet
from .node import Node


def patient_world(**ada: object) -> mock.Mock:
    """A call of two people in which no frames arrive, with a patience of 10."""
    person = {"left": 0, "ended": None, "audio_gap": 0, "audio_frames": {"other": 5}, "video_frames": {"other": 5}}
    return mock.Mock(patience=10, people=lambda: {"Ada": person | ada, "Bob": person})


class Patience(unittest.TestCase):
    def test_it_multiplies_the_limit_of_a_gap(self) -> None:
        self.assertIn("1.40 s", expectations.gap("audio")(patient_world(audio_gap=1.4), "150 ms")())
        self.assertRaises(Never, expectations.gap("audio")(patient_world(audio_gap=1.6), "150 ms"))

    def test_media_must_still_flow_and_nobody_may_leave(self) -> None:
        self.assertRaisesRegex(NotYet, "Ada hears nobody", expectations.call(patient_world(), True))
        self.assertRaisesRegex(Never, "have left", expectations.call(patient_world(left=1), True))

    def test_a_reconnection_an_election_and_a_lost_write_still_count(self) -> None:
        world = patient_world()
        world.events.return_value = {"events": [{"revision": 1, "type": "participant_updated", "reconnecting": True}]}
        self.assertRaisesRegex(Never, "was away", expectations.away(world, "nobody"))
        world.cluster.status.side_effect = [{"raft": {"term": term}, "nodes": []} for term in (1, 2)]
        self.assertRaisesRegex(Never, "have changed", expectations.stable(world, "0 s"))
        world.cluster.running.return_value = [1]
        world.writes = mock.Mock(acknowledged=["one", "two"], missing=lambda _: 1)
        self.assertRaisesRegex(NotYet, "does not have 1 of 2", expectations.writes(world, "kept"))

    def test_it_cannot_remove_the_limits(self) -> None:
        self.assertEqual(commands.factor("2.5"), 2.5)
        for wrong in ("inf", "nan", "0"):
            self.assertRaises(ValueError, commands.factor, wrong)


class Logs(unittest.TestCase):
    def test_a_node_that_cannot_start_fails_its_test_and_keeps_its_log(self) -> None:
        kept = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.object(results, "RESULTS", kept))
        errors = self.enterContext(contextlib.redirect_stderr(io.StringIO()))
        with self.assertRaisesRegex(SystemExit, "^FAILED  example "), results.scratch_folder("example") as folder:
            node = Node("plenary", folder / "node-1")
            node.wrapper = ["sh", "-c", "echo the port is taken >&2; exit 3"]
            node.start()
            node.until_started()
        self.assertEqual(errors.getvalue(), "node-1 ended with 3:\nthe port is taken\n")
        self.assertEqual((kept / "example/node-1/log").read_text(), "the port is taken\n")
        self.assertFalse(folder.exists())
