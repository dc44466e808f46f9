"""A need works on the booted hosts only if it works for every node."""

from types import SimpleNamespace

import pytest

from _mcast.config.cluster import Transport
from _mcast_site.health.measurement import RunHealth
from _mcast_site.health.symptom import Symptom, View
from _mcast_site.rollouts.boot_check import measurement
from support.tables import row
from tests.unit.rollouts.boot_check.booted_runs import PERIODS, REBOOTED, BootedRun

WHOLE, ALONE = View(count=2, is_quorate=True), View(count=1, is_quorate=True)
LINK = SimpleNamespace(name="link0", title="link 0", link=0)
SSH = SimpleNamespace(name="ssh", title="SSH", link=None, faults=())


@pytest.mark.parametrize(
    ("views", "down", "failed", "unmet"),
    [
        row("healthy", [WHOLE], None, set(), {}),
        row("split", [ALONE], None, set(), {"quorum": "broken", "link0": "broken"}),
        row("node without a view", [], None, set(), {"quorum": "broken", "link0": "broken"}),
        row("link in one direction", [WHOLE], "n2", set(), {"link0": "broken"}),
        row("second port", [WHOLE], None, {("n2", "n1")}, {"ssh": "broken"}),
        row("missing probe", [WHOLE], None, None, {"ssh": None}),
    ],
)
def test_fault_of_one_node_breaks_a_need(monkeypatch, views, down, failed, unmet):
    monkeypatch.setattr(measurement, "assessment_of", lambda _: SimpleNamespace(catalogue=[LINK, SSH]))
    monkeypatch.setattr(
        measurement, "link_up_since_s", lambda _, __, link, ___: None if link.node == down else 0
    )
    symptom = Symptom(size=2, views={"n1": WHOLE, "n2": views[0] if views else WHOLE})
    run = BootedRun()
    run.health = lambda _: RunHealth(symptom=symptom, views={"n1": {WHOLE}, "n2": set(views)})
    run._cluster = SimpleNamespace(hosts=("n1", "n2"))
    run.scenario.state = lambda _: SimpleNamespace(config=SimpleNamespace(transport=Transport.KNET))
    run.scenario.probes.names = {PERIODS[REBOOTED].check_s: {"ssh": ["first", "second"]}}
    run.history.connections = SimpleNamespace(failed=lambda name, _: failed if name == "second" else set())

    needs = run._needs(REBOOTED)

    states = {name: needs[name].health if name in needs else None for name in ("quorum", "link0", "ssh")}
    assert states == dict.fromkeys(states, "healthy") | unmet
