"""Spelling out a default of a host or of corosync changes no verdict, in any of the bundled layouts.

``DEFAULT_SEEDS=20 pytest FILE`` tries more combinations of defaults and changes.
"""

import os
import random
import re
from pathlib import Path

import pytest

from _mcast_site.api import changes
from _mcast_site.api.changes import check_change
from _mcast_site.changes.change_check.gate import ChangeCheck
from multicast_harness import rehearse

LAYOUTS = Path(__file__).parents[4] / "support/layouts"
NAMES = sorted(path.name for path in LAYOUTS.iterdir() if path.is_dir())
QUICK = {"lacp-mikrotik", "rhel-juniper"}
SEEDS = range(int(os.environ.get("DEFAULT_SEEDS", "1")))
CLUSTER_FW = "[OPTIONS]\nenable: {}\n"

# Each row has a pattern for a line, and the defaults that can follow that line in the same section.
DEFAULTS = (
    (r"\tbridge-ports .*", ["\tbridge-mcsnoop yes", "\tbridge-mcquerier no", "\tbridge-mcrouter 1"]),
    (r"\tbridge-ports .*", ["\tbridge-igmp-version 2", "\tbridge-mcqi 125", "\tbridge-mcqifaddr 0"]),
    (r"\tbridge-vlan-aware yes", ["\tbridge-pvid 1"]),
    (r"iface (?!lo )\S+ inet \w+", ["\tmtu 1500"]),
    (r"\tbond-mode .*", ["\tbond-updelay 0", "\tbond-downdelay 0", "\tbond-num-grat-arp 1"]),
    (r"\tbond-mode 802.3ad", ["\tbond-miimon 100", "\tbond-lacp-rate slow", "\tbond-min-links 0"]),
    (r"\tbond-mode broadcast", ["\tbond-xmit-hash-policy layer2"]),
    (r"\tovs_bonds .*", ["\tovs_extra set port bond0 bond_updelay=0 other_config:lacp-time=slow"]),
    (r"\[bond\]", ["miimon=100", "lacp_rate=slow", "xmit_hash_policy=layer2", "updelay=0", "min_links=0"]),
    (r"\[ethernet\]", ["mtu=1500"]),
    (r" {8}mode: active-backup", [" " * 8 + "up-delay: 0", " " * 8 + "primary-reselect-policy: always"]),
    (r" {6}interfaces: .*", [" " * 6 + "mtu: 1500"]),
    (r"ONBOOT=yes", ["MTU=1500"]),
    (r"totem \{", ["  token_coefficient: 650", "  join: 50", "  max_messages: 17", "  downcheck: 1000"]),
    (r"totem \{", ["  token_retransmits_before_loss_const: 4", "  window_size: 50", "  ip_dscp: 0"]),
    (r"quorum \{", ["  last_man_standing: 0", "  auto_tie_breaker: 0"]),
    (r"enable: [01]", ["ebtables: 1", "policy_in: DROP", "policy_out: ACCEPT"]),
    (r"nosmurfs: 1", ["ndp: 1", "nf_conntrack_max: 262144", "nf_conntrack_allow_invalid: 0", "tcpflags: 0"]),
)


@pytest.fixture(autouse=True)
def skip_simulations(monkeypatch):
    monkeypatch.setattr(changes, "load_in_namespace", lambda _: [])
    monkeypatch.setattr(ChangeCheck, "networks", ())
    monkeypatch.setattr(ChangeCheck, "_check_cluster", lambda _check, _batch: None)


def read_layout(name):
    """Return the files of a layout, without the default miimon of its LACP bonds."""
    # An edited bond may restart, which only the token timeout of a known release is certain to outlast.
    files = {"version.txt": "# corosync -v\nCorosync Cluster Engine, version '3.1.7'\n"}
    for path in sorted((LAYOUTS / name).rglob("*")):
        if path.is_file():
            text = path.read_text(encoding="utf-8")
            if "802.3ad" in text:
                text = re.sub(r"(?m)^(?:\tbond-miimon |miimon=)100\n", "", text)
            files[str(path.relative_to(LAYOUTS / name))] = text
    if not any("linknumber" in text or "knet" in text for text in files.values()):
        del files["version.txt"]  # The layout may run corosync 2.
    if "pve1/etc/network/interfaces" in files:
        files["cluster.fw"] = CLUSTER_FW.format(0)
        files["nodes/pve1/host.fw"] = "[OPTIONS]\nnosmurfs: 1\n"
    return files


def spell_out(files, rng):
    """Add some defaults. All copies of a file get the same lines."""
    for pattern, defaults in DEFAULTS:
        lines = "".join(f"\n{line}" for line in defaults if rng.random() < 0.7)
        files = {name: re.sub(rf"(?m)^{pattern}$", rf"\g<0>{lines}", text) for name, text in files.items()}
    return files


def raise_version(files):
    def raised(match):
        return f"config_version: {int(match[1]) + 1}"

    return {name: re.sub(r"config_version: (\d+)", raised, text) for name, text in files.items()}


def enable_firewall(files):
    return files | {"cluster.fw": CLUSTER_FW.format(1)} if "cluster.fw" in files else files


def mistype_address(files):
    """Move the addresses in the network files of the first node to other subnets."""
    edited = dict(files)
    for name, text in files.items():
        if re.search(r"(?i)^[^/]*1/.*(?:network|netplan)", name):
            edited[name] = re.sub(r"\.\d+\.11\b", ".99.11", text)
    return edited


def verdicts(folder, old, new):
    for side, files in (("old", old), ("new", new)):
        for name, text in files.items():
            path = folder / side / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
    report = check_change(folder / "old", folder / "new")
    rehearsal = rehearse(folder / "old", folder / "new", lab=False)
    runbook = rehearsal.as_data()["runbook"]
    # A prediction is always unverified, so the number of its other reasons is compared too.
    return report.exit_code, rehearsal.exit_code, runbook["is_safe"], len(rehearsal.unapplied) > 1


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize(
    "layout", [pytest.param(name, marks=() if name in QUICK else pytest.mark.slow) for name in NAMES]
)
@pytest.mark.sweep(4)
def test_explicit_defaults_change_no_verdict(tmp_path, layout, seed):
    rng = random.Random(f"{layout} {seed}")
    old = read_layout(layout)
    new = raise_version(rng.choice([dict, enable_firewall, enable_firewall, mistype_address])(old))
    sides = rng.choice(["old", "new", "old and new"])
    explicit_old = spell_out(old, rng) if "old" in sides else old
    explicit_new = spell_out(new, rng) if "new" in sides else new
    assert (explicit_old, explicit_new) != (old, new)

    expected = verdicts(tmp_path / "implicit", old, new)

    assert verdicts(tmp_path / "explicit", explicit_old, explicit_new) == expected
