"""Missing, truncated or contradictory evidence never passes silently, and healthy evidence passes."""

import itertools
import random
import re

import pytest

from _mcast.errors import ExitCode
from _mcast_site.case.reading import _is_essential
from _mcast_site.diagnosis.fact_index import FactIndex
from _mcast_site.ingest.bundles import Unread
from multicast_harness import diagnose_case

NODES = {2: "ash", 5: "birch", 11: "cedar"}
"""The node IDs differ from the positions, and sort differently as text."""
LINKS = (0, 1)
CONF = (
    "nodelist {\n"
    + "".join(
        f"  node {{\n    name: {name}\n    nodeid: {n}\n"
        f"    ring0_addr: 10.0.0.{n}\n    ring1_addr: 10.0.1.{n}\n  }}\n"
        for n, name in reversed(NODES.items())
    )
    + "}\nquorum {\n  provider: corosync_votequorum\n}\n"
    + "totem {\n  cluster_name: site\n  config_version: 4\n  transport: knet\n  version: 2\n}\n"
)
SERIOUS = re.compile(r"would not start|degraded|split brain|is down|without quorum|do not agree|unknown")


def status(local, members=tuple(NODES), expected=3):
    rows = "".join(f"0x{n:08x}          1 10.0.0.{n}{' (local)' * (n == local)}\n" for n in members)
    return (
        "Cluster information\n-------------------\nName:             site\nConfig Version:   4\n"
        "Transport:        knet\n\nQuorum information\n------------------\n"
        f"Nodes:            {len(members)}\nRing ID:          2.1a\n"
        f"Quorate:          {'Yes' if 2 * len(members) > expected else 'No'}\n\n"
        f"Votequorum information\n----------------------\nExpected votes:   {expected}\n"
        f"Total votes:      {len(members)}\n\nMembership information\n----------------------\n"
        f"    Nodeid      Votes Name\n{rows}"
    )


def typed(node, command, output=""):
    return f"root@{NODES[node]}:~# {command}\n{output}"


HEALTHY = typed(2, "pvecm status", status(2))
CONFIGURED = typed(2, "cat /etc/pve/corosync.conf", CONF)
OLD_TITLE, TITLE = "Printing link status.\nLocal node ID 5\n", "Local node ID 5, transport knet\n"
ROWS = {
    "3.0.0": lambda n, up: f"node {list(NODES).index(n)}:\tlink enabled:1\tlink connected:{up:d}",
    "3.0.2": lambda n, up: f"nodeid {n:2}:\tlink enabled:{n != 5:d}\tlink connected:{up:d}",
    "3.0.4": lambda n, up: f"nodeid {n:2}:\t{'localhost' if n == 5 else 'dis' * (not up) + 'connected'}",
    "3.1": lambda n, up: f"nodeid: {n:10}:\t{'localhost' if n == 5 else 'dis' * (not up) + 'connected'}",
}
FORMS = (*ROWS, "-sb", "-n")


def cfgtool(form, down=()):
    """Return the output on node 5. ``down`` holds (peer, link) pairs."""
    if form == "-n":
        peers = [n for n in NODES if n != 5 and any((n, link) not in down for link in LINKS)]
        row = "   LINK: {0} udp (10.0.{0}.5->10.0.{0}.{1}) enabled{2} mtu: 1397\n".format
        rows = {n: [row(link, n, " connected" * ((n, link) not in down)) for link in LINKS] for n in peers}
        text = "".join(f"nodeid: {n} reachable\n{''.join(rows[n])}\n" for n in peers)
        return typed(5, "corosync-cfgtool -n", TITLE + text)
    is_old = form.startswith("3.0")
    text = OLD_TITLE if is_old else TITLE
    for link in LINKS:
        text += f"LINK ID {link}{' udp' * (not is_old)}\n\taddr\t= 10.0.{link}.5\n\tstatus"
        if form == "-sb":
            text += f"\t= {''.join('n' if n == 5 else '1' if (n, link) in down else '3' for n in NODES)}\n"
        else:
            text += ":\n" + "".join(f"\t\t{ROWS[form](n, (n, link) not in down)}\n" for n in NODES)
    return typed(5, f"corosync-cfgtool {'-sb' if form == '-sb' else '-s'}", text)


def report(node):
    return (
        f"==== general system info ====\n\n# hostname\n{NODES[node]}\n\n==== info about network ====\n\n"
        f"# cat /etc/network/interfaces\nauto eno1\niface eno1 inet static\n\taddress 10.0.0.{node}/24\n\n"
        f"==== info about cluster ====\n\n# pvecm status\n{status(node)}\n"
        f"# cat /etc/pve/corosync.conf 2>/dev/null\n{CONF}\n==== info about hardware ====\n"
    )


def switch(vlans):
    ports = "".join(
        f"interface GigabitEthernet1/0/{n}\n description {name} eno1\n switchport mode access\n"
        f" switchport access vlan {vlans.get(n, 20)}\n!\n"
        for n, name in NODES.items()
    )
    return f"version 15.2\nhostname sw1\n!\nvlan 10\n!\nvlan 20\n!\n{ports}end\n"


@pytest.fixture
def diagnose(tmp_path):
    """Return a function that diagnoses files, and checks that a result that passes says nothing serious."""
    folders = (tmp_path / str(number) for number in itertools.count())

    def run(*texts, files=None, within_s=0):
        folder = next(folders)
        for name, text in ({f"{at}.txt": text for at, text in enumerate(texts)} | (files or {})).items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        result = diagnose_case(folder, within_s=within_s).report
        passes, summary = result.exit_code is ExitCode.PASSED, result.summary
        assert not (passes and SERIOUS.search(f"{summary.impact} {summary.cause} {result.reproduction.text}"))
        assert passes or "No outage" not in summary.impact
        return result

    return run


@pytest.mark.parametrize("form", FORMS)
def test_healthy_links_pass(diagnose, form):
    for context in (HEALTHY, CONFIGURED, HEALTHY + CONFIGURED):
        assert diagnose(context + cfgtool(form)).exit_code is ExitCode.PASSED


@pytest.mark.parametrize("form", FORMS)
@pytest.mark.parametrize("down", [[(11, 1)], [(2, 0), (2, 1)], [*itertools.product((2, 11), LINKS)]])
def test_every_form_names_the_same_disconnected_peers(diagnose, form, down):
    result = diagnose(CONFIGURED + cfgtool(form, down))
    assert result.exit_code is ExitCode.FAILED
    assert result.summary.impact == diagnose(CONFIGURED + cfgtool("3.1", down)).summary.impact
    assert NODES[down[0][0]] in result.summary.impact
    assert diagnose(HEALTHY + cfgtool(form, down)).exit_code is not ExitCode.PASSED


@pytest.mark.parametrize(
    ("form", "old", "new"),
    [
        *(("-sb", "3n3", f"3n{char}") for char in "0145nd?x"),
        *(
            ("3.0.4", "11:\tconnected", f"11:\t{state}")
            for state in ("knet error", "config error", "disconnected (not enabled)")
        ),
        ("3.0.2", "enabled:1\tlink connected:1", "enabled:0\tlink connected:0"),
    ],
)
def test_no_abnormal_link_state_passes(diagnose, form, old, new):
    assert diagnose(HEALTHY + cfgtool(form).replace(old, new)).exit_code is not ExitCode.PASSED


@pytest.mark.parametrize(
    ("state", "expected"),
    [
        ("ring 0 active with no faults", ExitCode.PASSED),
        ("Marking ringid 0 interface 10.0.0.2 FAULTY", ExitCode.FAILED),
        ("Incrementing problem counter for seqid 7 iface 10.0.0.2 to [1 of 10]", ExitCode.UNVERIFIED),
    ],
)
def test_ring_states_of_corosync_2(diagnose, state, expected):
    rings = f"Printing ring status.\nLocal node ID 2\nRING ID 0\n\tid\t= 10.0.0.2\n\tstatus\t= {state}\n"
    text = HEALTHY.replace("Transport:        knet\n", "") + typed(2, "corosync-cfgtool -s", rings)
    assert diagnose(text).exit_code is expected


@pytest.mark.parametrize("form", ["3.0.2", "3.1", "-sb", "-n"])
def test_a_link_status_that_is_cut_at_any_line_does_not_pass(diagnose, form):
    lines = cfgtool(form).rstrip().splitlines(keepends=True)
    for end in range(1, len(lines)):
        assert diagnose(HEALTHY + CONFIGURED + "".join(lines[:end])).exit_code is not ExitCode.PASSED, end


@pytest.mark.slow
def test_a_report_that_is_cut_anywhere_before_the_end_of_its_status_does_not_pass(diagnose):
    text = report(5)
    assert diagnose(report(2), text).exit_code is ExitCode.PASSED
    limit = text.index("# cat /etc/pve")
    headings = [match.start() for match in re.finditer(r"^[#=]", text[: limit + 1], re.MULTILINE)]
    for end in (*headings, *random.Random(1).sample(range(limit), 12)):
        assert diagnose(report(2), text[:end]).exit_code is not ExitCode.PASSED, text[:end]


@pytest.mark.parametrize("command", ["pvecm status", "sudo corosync-quorumtool -s", "pcs status", "ip -br a"])
@pytest.mark.parametrize("rest", ["", "^C\n", "\n^C^C\nroot@birch:~#\n", HEALTHY])
def test_a_command_that_printed_nothing_is_named(diagnose, command, rest):
    result = diagnose(HEALTHY + typed(5, command) + rest)
    assert result.exit_code is ExitCode.UNVERIFIED
    assert "printed nothing" in result.summary.cause


@pytest.mark.parametrize(
    "command",
    [
        "pvecm status | grep No",
        "pvecm status > status.txt",
        "iptables-save",
        "ip -6 route",
        "corosync-cfgtool -L",
    ],
)
def test_a_command_that_may_print_nothing_passes(diagnose, command):
    assert diagnose(HEALTHY + typed(5, command)).exit_code is ExitCode.PASSED


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("birch-report.txt", ExitCode.UNVERIFIED),
        ("sosreport-birch/sos_commands/corosync/corosync-quorumtool_-s", ExitCode.UNVERIFIED),
        ("nft-ruleset.txt", ExitCode.PASSED),
        (".gitkeep", ExitCode.PASSED),
        ("syslog", ExitCode.PASSED),
    ],
)
def test_exit_code_for_empty_file_depends_on_its_name(diagnose, name, expected):
    assert diagnose(HEALTHY, files={name: "\n"}).exit_code is expected


@pytest.mark.parametrize("status", ["failed", "truncated"])
def test_a_cluster_command_that_timed_out_during_collection_is_essential(status):
    def gap(command):
        return Unread(name="item", reason="", status=status, command=command, has_timed_out=True)

    assert _is_essential(gap("ha-manager status"), FactIndex(()))
    assert not _is_essential(gap("lldpctl"), FactIndex(()))


def test_nodes_without_evidence_are_named(diagnose):
    assert (
        "the state of cedar and birch, from which there is no output"
        in diagnose(HEALTHY + CONFIGURED).not_checked
    )
    assert "the other nodes' own view of the cluster" in diagnose(HEALTHY).not_checked
    bundle = {"sosreport-birch/etc/corosync/corosync.conf": CONF}
    assert diagnose(files=bundle).exit_code is ExitCode.UNVERIFIED
    assert any("no cluster status" in entry.reason for entry in diagnose(HEALTHY, files=bundle).assumptions)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("site", "test"),
        ("2.1a", "2.1e"),
        ("knet", "udpu"),
        ("Version:   4", "Version:   5"),
        ("10.0.0.11", "10.0.0.12"),
        ("Nodes:            3", "Nodes:            2"),
        ("votes:   3", "votes:   2"),
    ],
)
def test_any_field_in_which_two_nodes_differ_prevents_a_pass(diagnose, old, new):
    other = typed(5, "pvecm status", status(5))
    assert diagnose(HEALTHY + other).exit_code is ExitCode.PASSED
    assert diagnose(HEALTHY + other.replace(old, new)).exit_code is not ExitCode.PASSED


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("site", "test"),
        ("knet", "udpu"),
        ("Version:   4", "Version:   3"),
        (".11", ".12"),
        ("@ash", "@birch"),
    ],
)
def test_a_status_that_contradicts_the_configuration_is_unverified(diagnose, old, new):
    assert "do not agree" in diagnose(CONFIGURED + HEALTHY.replace(old, new)).summary.cause


def test_lone_nodes_with_quorum_are_a_split_brain_only_within_one_cluster(diagnose):
    first, second = (typed(n, "pvecm status", status(n, (n,), expected=1)) for n in (2, 5))
    result = diagnose(first + second)
    assert "split brain" in result.summary.impact
    assert result.causes[0].key == "expected-votes-lowered"
    assert "split brain" not in diagnose(first + second.replace("site", "test")).summary.impact


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("    ring1_addr: 10.0.1.5\n", ""),
        ("  version: 2\n", "  version: 2\n  token: 10\n  token_coefficient: 0\n"),
        ("10.0.1.5", "fd00::5"),
    ],
)
def test_a_configuration_that_corosync_rejects_is_a_fault_even_while_the_cluster_runs(diagnose, old, new):
    result = diagnose(HEALTHY + CONFIGURED.replace(old, new))
    assert result.causes[0].key == "corosync-config-invalid"


def test_excerpts_and_files_for_corosync_2_are_not_rejected(diagnose):
    running = HEALTHY.replace("Transport:        knet\n", "")
    old = re.sub(r" +(?:nodeid|name|transport): .*\n", "", CONFIGURED)
    for config in (CONFIGURED.partition("quorum {")[0], old):
        assert not diagnose(running + config).causes


@pytest.mark.parametrize("misplaced", NODES)
@pytest.mark.parametrize("absent", NODES)
def test_only_the_port_in_the_wrong_vlan_is_blamed_if_one_report_is_absent(diagnose, misplaced, absent):
    sessions = [
        typed(n, "pvecm status", status(n, [m for m in NODES if (m == misplaced) == (n == misplaced)]))
        + typed(
            n,
            "ip a",
            f"2: eno1: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP\n"
            f"    inet 10.0.0.{n}/24 scope global eno1\n",
        )
        for n in NODES
        if n != absent
    ]
    config = re.sub(r" +ring1_addr: .*\n", "", CONFIGURED)
    result = diagnose(config, *sessions, switch({misplaced: 10}))
    blamed = {
        port
        for cause in result.causes
        if cause.key == "vlan-mismatch"
        for port in re.findall(r"1/0/(\d+)", cause.location)
    }
    assert blamed == {str(misplaced)} or (misplaced == absent and not blamed)


def test_link_statistics_that_contradict_the_link_status_do_not_pass(diagnose):
    stats = typed(5, "corosync-cmapctl -m stats", "stats.knet.node2.link1.connected (u8) = 0\n")
    assert "do not agree" in diagnose(HEALTHY + cfgtool("3.1") + stats).summary.cause


def test_command_without_output_is_detected_at_bare_prompt(diagnose):
    assert "printed nothing" in diagnose(f"# corosync-cfgtool -s\n# pvecm status\n{status(2)}").summary.cause
    assert diagnose(f"pvecm status\n{HEALTHY}").exit_code is ExitCode.PASSED


def test_a_file_that_only_the_model_rejects_does_not_pass(diagnose):
    def exit_code(config):
        return diagnose(HEALTHY, files={"corosync.conf": config}, within_s=30).exit_code

    assert exit_code(CONF) is ExitCode.PASSED
    assert exit_code(CONF.replace("  version: 2\n", "")) is ExitCode.UNVERIFIED


@pytest.mark.parametrize(("vlan", "expected"), [(20, ExitCode.PASSED), (10, ExitCode.UNVERIFIED)])
def test_a_working_cluster_whose_configuration_fails_in_the_model_is_unverified(diagnose, vlan, expected):
    reports = (re.sub(r" +ring1_addr: .*\n", "", report(n)) for n in NODES)
    assert diagnose(*reports, switch({5: vlan}), within_s=30).exit_code is expected
