"""A rehearsal names the needs that stay broken after a step, and withholds the pass if storage is lost."""

import time
from dataclasses import replace

import pytest
from multicast_harness import rehearse
from multicast_harness._internal.changes.change_check.gate import ChangeCheck
from multicast_harness._internal.changes.change_check.line_diff import Downtime
from multicast_harness._internal.engine.runner.events import Progress
from multicast_harness._internal.errors import ExitCode
from multicast_harness._internal.rollouts.procedures.ordering.search import Goal, OrderSearch
from multicast_harness._internal.rollouts.procedures.ordering.storage import loses_storage
from multicast_harness._internal.rollouts.rehearsal.result import MissingLab
from multicast_harness._internal.rollouts.rehearsal.workflow import ProgressReporter

from support.sites.generated_sites import Site, parser_for, perform_all

NODES = ("n1", "n2", "n3")
CEPH = "[global]\npublic_network = 10.0.1.0/24\nmon_host = 10.0.1.1 10.0.1.2 10.0.1.3\n"
SWITCH_LAST = ["apply n1 network", "apply n2 network", "apply n3 network", "apply ash"]
SWITCH_FIRST = [SWITCH_LAST[-1], *SWITCH_LAST[:-1]]


class CephSite(Site):
    """A site on one switch, whose nodes have a second card for Ceph."""

    mtu = 1500

    def write(self, folder):
        super().write(folder)
        ports = "vlan 30\n"
        for number, node in enumerate(NODES, 1):
            with (folder / node / "etc/network/interfaces").open("a") as file:
                file.write(
                    f"auto eno2\niface eno2 inet static\n address 10.0.1.{number}/24\n mtu {self.mtu}\n"
                )
            ports += f"interface GigabitEthernet1/0/1{number}\n description {node} eno2\n mtu {self.mtu}\n"
            ports += " switchport mode access\n switchport access vlan 30\n spanning-tree portfast\n"
        switch = folder / "ash.cfg"
        switch.write_text(switch.read_text().removesuffix("end\n") + ports + "end\n")
        return folder


class JumboSite(CephSite):
    mtu = 9000


SETTINGS = {"nodes": dict.fromkeys(NODES, "ash"), "bridge": True, "files": {"ceph.conf": CEPH}}
OLD, NEW = CephSite(**SETTINGS), JumboSite(**SETTINGS)


@pytest.fixture(autouse=True)
def _without_simulated_vlans(monkeypatch):
    monkeypatch.setattr(ChangeCheck, "networks", ())


def rehearsed(folder, steps, **options):
    """Return the prediction as if a lab had confirmed it."""
    result = rehearse(OLD.write(folder / "old"), NEW.write(folder / "new"), step=steps, lab=False, **options)
    return replace(
        result, unapplied=tuple(item for item in result.unapplied if not isinstance(item, MissingLab))
    )


def test_lost_storage_withholds_the_pass_and_the_remedy_is_another_order(tmp_path):
    result = rehearsed(tmp_path, SWITCH_LAST)

    assert result.exit_code is ExitCode.UNVERIFIED
    assert [type(doubt) for doubt in result.open_doubts] == [Downtime]
    assert "broken after steps 2 and 3: access to the Ceph monitors, Ceph public network" in result.verdict
    assert "apply ash for n1; apply n1 network" in result.next_steps[0].remedy
    assert sum("Then broken" in line for line in result.short_lines()) == 1
    assert "no step is harmful" not in next(result.preliminary_lines())


def test_accepted_downtime_passes_and_still_names_the_needs(tmp_path):
    result = rehearsed(tmp_path, SWITCH_LAST, accept=["downtime"])

    assert (result.exit_code, result.unmatched) == (ExitCode.PASSED, [])
    assert "broken after steps 2 and 3" in result.verdict


@pytest.mark.parametrize("steps", [SWITCH_FIRST, []], ids=["given", "searched"])
def test_order_that_keeps_the_storage_passes(tmp_path, steps):
    result = rehearsed(tmp_path, steps)

    assert result.exit_code is ExitCode.PASSED
    assert "broken" not in result.verdict


@pytest.mark.parametrize(
    ("steps", "is_lost"),
    [
        (["apply n1 network"], False),
        (["apply n1 n2 network"], True),
        (["stop corosync on n2", "apply n1 n2 network"], True),
        (["stop corosync on all", "apply n1 n2 network"], True),
        (["stop corosync on n2"], False),
        (["power off n2"], False),
    ],
)
def test_host_needs_its_storage_as_long_as_it_has_power(tmp_path, steps, is_lost):
    parser = parser_for(tmp_path, OLD, NEW)

    assert loses_storage(parser.old, perform_all(parser, *steps)) is is_lost


def test_search_avoids_a_loss_of_storage_between_the_steps_for_one_host(tmp_path):
    """Lowering the MTU of a port before that of its host breaks Ceph, although both steps together do not."""

    parser = parser_for(tmp_path, NEW, OLD)
    first = OrderSearch(parser, Goal.of(parser.new), weighs_needs=False).run(parser.old)
    order = OrderSearch(parser, Goal.of(parser.new)).run(parser.old)

    assert loses_storage(parser.old, first.transitions)
    assert not order.harm
    assert not loses_storage(parser.old, order.transitions)


def test_progress_in_real_time_states_the_time_of_day(monkeypatch):
    monkeypatch.setattr(time, "time", lambda: time.mktime((2026, 1, 5, 12, 0, 0, 0, 0, -1)))
    messages = []

    ProgressReporter(messages.append, is_real_time=True).show_time(Progress(key="run1", at_s=30, of_s=661))

    assert messages[0].endswith("12:10:31")
