"""A rehearsal names the needs that stay broken after a step, and withholds the pass if storage is lost."""

import time
from dataclasses import replace

import pytest

from _mcast.engine.runner.events import Progress
from _mcast.errors import ExitCode
from _mcast_site.changes.change_check.gate import ChangeCheck
from _mcast_site.changes.change_check.inputs.snapshot_files import read_snapshots
from _mcast_site.changes.change_check.line_diff import Downtime
from _mcast_site.changes.needs.versions import resolve_versions
from _mcast_site.rollouts.procedures.ordering.search import Goal, OrderSearch
from _mcast_site.rollouts.procedures.ordering.storage import loses_storage
from _mcast_site.rollouts.procedures.ordering.syntax import StepParser
from _mcast_site.rollouts.rehearsal.result import MissingLab
from _mcast_site.rollouts.rehearsal.workflow import ProgressReporter
from multicast_harness import rehearse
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


def rehearsed(folder, steps, sites=(OLD, NEW), **options):
    """Return the prediction as if a lab had confirmed it."""
    old, new = sites
    result = rehearse(old.write(folder / "old"), new.write(folder / "new"), step=steps, lab=False, **options)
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


NFS = "nfs: nas\n\texport /tank\n\tserver 10.0.1.50\n"
SERVERS = {
    "nfs": {"n1/etc/pve/storage.cfg": NFS},
    "iscsi": {"n1/etc/pve/storage.cfg": "iscsi: san\n\tportal 10.0.1.50\n\ttarget iqn.2001-01.example:a\n"},
    "pbs": {"n1/etc/pve/storage.cfg": "pbs: backup\n\tserver 10.0.1.50\n\tdatastore a\n"},
    "cifs": {"n2/etc/fstab": "//10.0.1.50/share /mnt/share cifs defaults 0 0\n"},
    "unresolved": {"n1/etc/pve/storage.cfg": NFS.replace("10.0.1.50", "nas.example.net")},
}
STORAGE_PORT = (
    "interface GigabitEthernet1/0/20\n description nas\n mtu 9000\n switchport mode access\n"
    " switchport access vlan 30"
)


def server_sites(files):
    settings = SETTINGS | {"files": files, "switch_lines": {"ash": STORAGE_PORT}}
    return CephSite(**settings), JumboSite(**settings)


@pytest.mark.parametrize("files", SERVERS.values(), ids=SERVERS)
@pytest.mark.parametrize(("steps", "is_lost"), [(SWITCH_LAST, True), (SWITCH_FIRST, False)])
def test_storage_server_counts_as_storage(tmp_path, files, steps, is_lost):
    parser = parser_for(tmp_path, *server_sites(files))

    assert loses_storage(parser.old, perform_all(parser, *steps)) is is_lost


@pytest.mark.parametrize(
    ("steps", "accept", "code"),
    [
        (SWITCH_LAST, [], ExitCode.UNVERIFIED),
        (SWITCH_LAST, ["downtime"], ExitCode.PASSED),
        (SWITCH_FIRST, [], ExitCode.PASSED),
        ([], [], ExitCode.PASSED),
    ],
)
def test_lost_storage_server_withholds_the_pass(tmp_path, steps, accept, code):
    result = rehearsed(tmp_path, steps, server_sites(SERVERS["nfs"]), accept=accept)

    assert result.exit_code is code
    assert ("broken after steps 2 and 3: storage nas" in result.verdict) is (steps == SWITCH_LAST)


DROP = "*filter\n:INPUT ACCEPT [0:0]\n:OUTPUT ACCEPT [0:0]\n-A OUTPUT -p tcp --dport {} -j DROP\nCOMMIT\n"
INTERFACES, RULES, NAS = "n1/etc/network/interfaces", "n1/etc/iptables/rules.v4", "nas/etc/network/interfaces"
NAS_FILE = {NAS: "auto eth0\niface eth0 inet static\n address 10.0.1.50/24\n"}
ROUTED = {"n1/etc/pve/storage.cfg": NFS.replace("10.0.1.50", "10.9.0.50")}


@pytest.mark.parametrize(
    ("files", "edit", "step", "is_lost"),
    [
        ({}, ("ash.cfg", STORAGE_PORT, STORAGE_PORT.replace("30", "20")), "apply ash", True),
        (NAS_FILE, ("ash.cfg", STORAGE_PORT, STORAGE_PORT.replace("30", "20")), "apply ash", True),
        ({}, (INTERFACES, "10.0.1.1/", "10.0.2.1/"), "apply n1 network", True),
        ({}, (INTERFACES, "10.0.1.1/", "10.0.1.11/"), "apply n1 network", False),
        ({RULES: DROP.format(25)}, (RULES, "25", "2049"), "apply n1 firewall", True),
        ({RULES: DROP.format(25)}, (RULES, "25", "26"), "apply n1 firewall", False),
        (ROUTED, ("ash.cfg", "10.0.1.254", "10.0.1.253"), "apply ash", True),
        (ROUTED, (INTERFACES, " gateway 10.0.1.254\n", ""), "apply n1 network", True),
        (ROUTED, ("ash.cfg", STORAGE_PORT, STORAGE_PORT.replace("30", "20")), "apply ash", False),
        ({}, None, "power off n2", False),
        ({}, None, "stop corosync on all", False),
        (NAS_FILE, None, "power off n2", False),
        ({"n1/etc/pve/storage.cfg": NFS.replace(".50", ".2")}, None, "power off n2", True),
        (NAS_FILE, None, "power off nas", True),
    ],
)
def test_storage_server_needs_its_port_its_route_its_filters_and_power(tmp_path, files, edit, step, is_lost):
    site, _ = server_sites(SERVERS["nfs"] | files)
    gateway = "ip routing\ninterface Vlan30\n ip address 10.0.1.254 255.255.255.0\n"
    folders = site.write(tmp_path / "old"), site.write(tmp_path / "new")
    for folder in folders if files is ROUTED else ():
        replace_text(folder / "ash.cfg", "\nend\n", f"\n{gateway}end\n")
        replace_text(folder / INTERFACES, " mtu 1500\n", " gateway 10.0.1.254\n")
    if edit:
        replace_text(tmp_path / "new" / edit[0], *edit[1:])
    parser = StepParser(*resolve_versions(read_snapshots(*folders, lambda _: None)).states)

    assert loses_storage(parser.old, perform_all(parser, step)) is is_lost


def replace_text(path, old, new):
    assert old in path.read_text()
    path.write_text(path.read_text().replace(old, new))
