"""Input that is unused, damaged, outdated or labelled by a parallel shell does not distort a diagnosis."""

import json

import pytest

from multicast_harness import diagnose_case
from tests.unit.ingest.bundles.bundle_samples import COROSYNC, link, tar, write, zipped

KEEPALIVED = (
    "vrrp_instance WEB {\n  state BACKUP\n  interface eth0\n  virtual_router_id 61\n"
    "  virtual_ipaddress {\n    10.0.0.100/24\n  }\n}\n"
)
PLACEHOLDER = (
    "totem {\n  version: 2\n  cluster_name: debian\n}\nquorum {\n  provider: corosync_votequorum\n}\n"
    "nodelist {\n  node {\n    name: node1\n    nodeid: 1\n    ring0_addr: 127.0.0.1\n  }\n}\n"
)
CONF = "files/etc/corosync/corosync.conf"
COMMANDS = {
    "commands/ip-address.json": "ip -j address show",
    "commands/iptables-save.txt": "iptables-save",
    "commands/corosync-version.txt": "corosync -v",
    "commands/corosync-cfgtool-s.txt": "corosync-cfgtool -s",
}


def router(number, files, items=()):
    interface = link("eth0", f"10.0.0.{number}", flags=("MULTICAST", "UP", "LOWER_UP"))
    interface["addr_info"] += [{"local": "10.0.0.100", "prefixlen": 24, "scope": "global"}] * (number == 1)
    files = {
        "files/etc/keepalived/keepalived.conf": KEEPALIVED,
        "commands/ip-address.json": json.dumps([interface]),
        "commands/corosync-version.txt": "Corosync Cluster Engine, version '3.1.7'\n",
        "commands/corosync-cfgtool-s.txt": "Could not initialize corosync configuration API error 2\n",
    } | files
    listed = [{"path": path, "status": "ok", "command": COMMANDS.get(path, "")} for path in files]
    manifest = {"format": "mcast-collect", "version": 1, "host": f"n{number}", "items": [*listed, *items]}
    return tar({"manifest.json": json.dumps(manifest)} | files)


def status(node=1, *, members=(1, 2, 3), time="10:15:02", expected=3):
    rows = "".join(f"0x0000000{n}          1 10.0.0.{n}{' (local)' * (n == node)}\n" for n in members)
    return (
        f"Quorum information\n------------------\nDate:             Thu Dec 24 {time} 2026\n"
        f"Quorum provider:  corosync_votequorum\nNodes:            {len(members)}\n"
        f"Node ID:          0x0000000{node}\nRing ID:          1.1a{len(members)}\n"
        f"Quorate:          {'Yes' if members[1:] else 'No'}\n\n"
        f"Votequorum information\n----------------------\nExpected votes:   {expected}\n"
        f"Highest expected: {expected}\nTotal votes:      {len(members)}\nQuorum:           2\n\n"
        f"Membership information\n----------------------\n    Nodeid      Votes Name\n{rows}"
    )


def session(node=1, **options):
    return f"root@n{node}:~# pvecm status\n{status(node, **options)}"


@pytest.fixture
def diagnose(tmp_path):
    def run(files):
        write(tmp_path, {"paste.txt": files} if isinstance(files, str) else files)
        return diagnose_case(tmp_path, within_s=0)

    return run


@pytest.mark.parametrize("files", [{}, {CONF: PLACEHOLDER}])
def test_an_unconfigured_corosync_is_not_a_fault_of_a_vrrp_pair(diagnose, files):
    assert diagnose({"1.tgz": router(1, files), "2.tgz": router(2, files)}).exit_code == 0


def test_the_firewall_is_evaluated_for_the_traffic_in_use(diagnose):
    rules = {"commands/iptables-save.txt": "*filter\n:INPUT DROP [18:720]\nCOMMIT\n"}
    summary = diagnose({"1.tgz": router(1, {}), "2.tgz": router(2, rules)}).report.summary
    assert "drops incoming VRRP" in summary.cause
    assert "corosync" not in summary.impact + summary.cause + summary.action


@pytest.mark.parametrize(
    ("files", "items"),
    [
        ({CONF: COROSYNC}, ()),
        ({CONF: ""}, ()),
        ({}, [{"path": CONF, "file": "/etc/corosync/corosync.conf", "status": "unreadable"}]),
        ({"logs/corosync.log": "Mar 02 09:00:00 n2 corosync[7]:   [QUORUM] Members[2]: 1 2\n"}, ()),
    ],
)
def test_any_sign_of_a_cluster_keeps_a_stopped_corosync_relevant(diagnose, files, items):
    case = diagnose({"1.tgz": router(1, {}), "2.tgz": router(2, files, items)})
    assert case.exit_code != 0
    assert "corosync is not running" in case.report.summary.impact


@pytest.mark.parametrize(
    "pack", [dict, lambda files: {"a.zip": zipped(files)}, lambda files: {"a": tar(files)}]
)
def test_a_damaged_archive_is_named_and_the_rest_is_used(diagnose, pack):
    damaged = tar({"n3.txt": session(3, members=(3,))})[:-9]
    case = diagnose(pack({"n3.tgz": damaged, "status.txt": session()}))
    assert case.exit_code == 7
    assert "n1 sees all 3 nodes" in case.report.summary.impact
    assert "n3.tgz" in json.dumps(case.as_data()["unexplained"])


@pytest.mark.parametrize(("device", "code"), [("off", 0), ("/dev/watchdog", 7)])
def test_only_a_disabled_watchdog_is_harmless(diagnose, device, code):
    text = f"totem {{\n  version: 2\n  transport: knet\n}}\nresources {{\n  watchdog_device: {device}\n}}\n"
    nodes = "".join(f"  node {{\n    nodeid: {n}\n    ring0_addr: 10.0.0.{n}\n  }}\n" for n in (1, 2, 3))
    assert (
        diagnose({"corosync.conf": f"{text}nodelist {{\n{nodes}}}\n", "s.txt": session()}).exit_code == code
    )


@pytest.mark.parametrize(
    ("query", "code"),
    [
        ("is-active corosync pve-cluster.service\nactive\nactive", 0),
        ("is-enabled corosync\nenabled", 0),
        ("is-active pacemaker\ninactive", 1),
        ("is-active corosync pacemaker\nactive\nfailed", 1),
        ("is-active corosync pacemaker\nactive", 7),
        ("is-active chronyd\ninactive", 7),
    ],
)
def test_unit_states_are_matched_to_the_units_of_the_command(diagnose, query, code):
    assert diagnose(f"root@n1:~# systemctl {query}\n{session()}").exit_code == code


def prefixed(texts):
    """Interleave the lines of several hosts, as pdsh does."""
    rows = [(at, f"n{n}: {row}\n") for n, text in texts.items() for at, row in enumerate(text.splitlines())]
    return "".join(row for _, row in sorted(rows))


def headed(texts):
    return "".join(f"{'-' * 15}\nn{n}\n{'-' * 15}\n{text}" for n, text in texts.items())


@pytest.mark.parametrize("label", [prefixed, headed])
@pytest.mark.parametrize("prompt", ["", "root@admin:~# clush -w n[1-3] 'pvecm status'\n"])
def test_the_output_of_a_parallel_shell_is_assigned_to_its_hosts(diagnose, label, prompt):
    assert diagnose(prompt + label({n: status(n) for n in (1, 2, 3)})).exit_code == 0
    split = diagnose(prompt + label({1: status(members=(1, 2)), 3: status(3, members=(3,))}))
    assert "n3 is alone without quorum" in split.report.summary.impact


@pytest.mark.parametrize(
    "rest",
    [
        "n3: ssh: connect to host n3 port 22: No route to host\n",
        "clush: n3: exited with exit code 255\n",
        "pdsh@admin: n3: ssh exited with exit code 255\n",
        "n3: Cannot initialize CMAP service\n",
        "root@admin:~# pdsh -w n[1-2] systemctl is-active pacemaker\nn1: active\nn2: inactive\n",
    ],
)
def test_a_failure_on_one_host_of_a_parallel_shell_cannot_pass(diagnose, rest):
    assert diagnose(prefixed({n: status(n) for n in (1, 2)}) + rest).exit_code in {1, 7}


@pytest.mark.parametrize(
    ("paste", "passes"),
    [
        (session(members=(1, 2), time="09:10:00") + session(), True),
        (session() + session(members=(1, 2), time="09:10:00"), False),
        (session(members=(1, 2), time="10:14:00") + session(), False),
        (session(2, members=(1, 2), time="09:10:00") + session(), False),
        (session(members=(1, 2), time="09:10:00") + session(members=(1, 2), expected=2), False),
    ],
    ids=["later", "other order", "too close", "other clock", "lowered votes"],
)
def test_a_degraded_status_is_outdated_only_if_the_dates_prove_it(diagnose, paste, passes):
    assert (diagnose(paste).exit_code == 0) is passes
