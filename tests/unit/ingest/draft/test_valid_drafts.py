"""An import writes a scenario that passes ``mcast check``, or rejects its input. It never copies secrets."""

import random
import re
from pathlib import Path

import pytest

from _mcast.cli import execute
from _mcast.scenario.cluster_config.read import read as read_cluster
from _mcast.scenario.cluster_config.redaction import without_secrets
from _mcast.scenario.source import read, to_data
from tests.unit.ingest.draft.conftest import CLUSTER

GOLDEN = Path(__file__).parents[3] / "golden"
SITES = sorted((GOLDEN / "drafts").iterdir())
DEVICES = sorted((GOLDEN / "configurations").iterdir())
OUTPUT = Path("out.scenario.yaml")
MARKER = "zebra"
VALUES = ["0", "1", "255", "311", "4095", "65536", "99999999999", "-1", "null", "a: b", '"x', "#", "{", "*a"]
SWITCH = """\
hostname sw1
vlan 44
 name cluster
interface GigabitEthernet0/1
 description n1
 switchport access vlan 44
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def inputs(case):
    files = (path for path in sorted(case.iterdir()) if not path.name.startswith("out."))
    return {path.name: path.read_text(encoding="utf-8") for path in files}


def run_import(files, *options):
    OUTPUT.unlink(missing_ok=True)
    for name, text in files.items():
        Path(name).write_text(text, encoding="utf-8")
    return execute(["import", *files, *(options or ("-o", str(OUTPUT)))])


def valid_scenario(files):
    assert run_import(files) == 0
    assert execute(["check", "-q", str(OUTPUT)]) == 0
    return to_data(read(OUTPUT))


def mutate(rng, text):
    for _ in range(rng.randint(1, 3)):
        pattern = rng.choice([r"\d+", r"\d+", r"\S+(?=\n)", r".*\n"])
        if matches := list(re.finditer(pattern, text)):
            match = rng.choice(matches)
            text = text[: match.start()] + rng.choice([*VALUES, "", match[0] * 2]) + text[match.end() :]
    return text


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
@pytest.mark.sweep(1)
def test_mutated_input_gives_a_valid_draft_or_an_error(seed, capsys):
    rng, written = random.Random(seed), 0
    for _ in range(30):
        files = inputs(rng.choice(rng.choice([SITES, DEVICES])))
        name = rng.choice(sorted(files))
        files[name] = mutate(rng, files[name])
        code = run_import(files)
        error = capsys.readouterr().err
        if OUTPUT.exists():
            written += 1
            assert execute(["check", "-q", str(OUTPUT)]) == 0, files
        else:
            assert code == 4, files
            assert error.startswith(tuple(files)), error
    assert written >= 15


@pytest.mark.parametrize(("old", "new", "line"), [("0.11", "0.311", 8), ("name: n1", "name: n2", 13)])
def test_invalid_node_is_reported_at_its_line(old, new, line, capsys):
    assert run_import({"sw1.cfg": SWITCH, "corosync.conf": CLUSTER.replace(old, new)}) == 4
    assert capsys.readouterr().err.startswith(f"corosync.conf:{line}:")


def test_unusable_subnet_is_reported_at_its_line(capsys):
    routed = "interface Vlan44\n ip address 10.44.0.1 224.0.0.0\n"
    assert run_import({"sw1.cfg": SWITCH + routed, "corosync.conf": CLUSTER}) == 4
    assert capsys.readouterr().err.startswith("sw1.cfg:8:")


def test_subnet_is_widened_to_contain_all_nodes():
    scenario = valid_scenario({"sw1.cfg": SWITCH, "corosync.conf": CLUSTER.replace("0.12", "1.12")})
    assert scenario["network"]["subnet"] == "10.44.0.0/23"
    assert [(e["file"], e["line"]) for e in scenario["assumptions"] if "widened" in e["reason"]] == [
        ("corosync.conf", 12)
    ]


def test_speed_fits_the_shortest_timer():
    querier = "ip igmp snooping querier\nip igmp snooping querier max-response-time 1\n"
    scenario = valid_scenario({"sw1.cfg": querier + SWITCH})
    assert scenario["speed"] == 10
    assert scenario["network"]["switches"]["sw1"]["vlans"]["44"]["querier"]["max_response"] == "1s"


def test_value_that_is_left_out_becomes_an_assumption():
    querier = "ip igmp snooping querier\nip igmp snooping querier address 10.311.0.2\n"
    scenario = valid_scenario({"sw1.cfg": querier + SWITCH})
    assert any(e["line"] == 2 and "10.311.0.2" in e["text"] for e in scenario["assumptions"])


CLUSTER_CONF = f"""\
<?xml version="1.0"?>
<cluster name="demo" config_version="1">
  <!-- {MARKER} -->
  <cman two_node="1" expected_votes="1"><multicast addr="239.1.2.3"/></cman>
  <totem token="5000" future_limit="7" future_text="{MARKER}"/>
  <clusternodes>
    <clusternode name="n1" nodeid="1"><altname name="n1b"/>
      <fence><method name="1"><device name="ipmi" passwd="{MARKER}"/></method></fence>
    </clusternode>
    <clusternode name="n2" nodeid="2"/>
  </clusternodes>
  <quorumd label="disk"><heuristic program="check {MARKER}" score="1"/></quorumd>
  <fencedevices><fencedevice name="pdu" login="{MARKER}"
     community="{MARKER}"/></fencedevices>
</cluster>
"""
COROSYNC_CONF = (
    CLUSTER.replace(
        "  version: 2\n",
        f"  version: 2\n  # {MARKER}\n  key: {MARKER}\n  secauth: on\n  crypto_cipher: aes256\n"
        "  rrp_mode: none\n  future_limit: 7\n",
    )
    + f"quorum {{\n device {{\n model: net\n heuristics {{\n exec_a: /bin/check {MARKER}\n }}\n }}\n}}\n"
)


@pytest.mark.parametrize(
    ("text", "kept"),
    [
        (CLUSTER_CONF, ['future_limit="7"', 'altname name="n1b"', "<quorumd", "<heuristic"]),
        (COROSYNC_CONF, ["future_limit: 7", "crypto_cipher: aes256", "model: net", "heuristics {"]),
    ],
)
def test_cluster_configuration_keeps_its_meaning_without_secrets(text, kept):
    reduced = without_secrets(text)
    assert MARKER not in reduced
    assert all(setting in reduced for setting in kept)
    before, after = read_cluster(text, Path("a")), read_cluster(reduced, Path("a"))
    for field in ("name", "transport", "nodes", "group", "times", "two_node", "expected_votes"):
        assert getattr(before, field) == getattr(after, field)


SECRETS = {
    "ios.cfg": f"""\
hostname sw1
username admin password 0 {MARKER}
snmp-server host 192.0.2.1 version 2c {MARKER}
banner motd ^C
the vlan password is {MARKER}
{MARKER}
^C
! multicast {MARKER}
vlan 44
 name cluster
interface GigabitEthernet0/1
 description n1 eno1 login root/{MARKER}
 switchport access vlan 44
 ip pim hello-authentication {MARKER}
interface GigabitEthernet0/2
 description password={MARKER}
 switchport access vlan 44
interface Vlan44
 description {MARKER}
""",
    "junos.conf": f"""\
system {{
    host-name sw1;
    root-authentication {{
        encrypted-password "{MARKER}"; ## SECRET-DATA
    }}
}}
snmp {{
    community {MARKER} {{
        authorization read-only;
    }}
}}
interfaces {{
    /* {MARKER} */
    ge-0/0/1 {{
        description "n1; {MARKER}";
        unit 0 {{
            family ethernet-switching {{
                vlan {{
                    members cluster;
                }}
            }}
        }}
    }}
}}
vlans {{
    cluster {{
        vlan-id 44;
    }}
}}
""",
    "huawei.cfg": f"""\
sysname sw1
vlan batch 44
vlan 44
 description cluster {MARKER}
snmp-agent target-host trap address udp-domain 192.0.2.1 params securityname {MARKER}
interface GigabitEthernet0/0/1
 port link-type access
 port default vlan 44
""",
    "routeros.rsc": f"""\
# 2024-01-01 10:00:00 by RouterOS 7.13
/interface bridge
add igmp-snooping=yes name=bridge1 comment={MARKER}
/interface bridge port
add bridge=bridge1 interface=ether1 comment="n1 {MARKER}"
/snmp community
add addresses=192.0.2.0/24 \\
    name={MARKER}
/user
add name=admin password={MARKER}
""",
    "n1.interfaces": f"""\
# {MARKER}
auto vmbr0
iface vmbr0 inet static
    address 10.44.0.11/24
    bridge-ports eno1
    wpa-psk {MARKER}
    post-up curl https://admin:{MARKER}@192.0.2.1/multicast
""",
    "n1.nmconnection": f"[connection]\nid=eno1\ntype=ethernet\n[802-1x]\npassword={MARKER}\n",
    "ifcfg-eno1": f"DEVICE=eno1\nONBOOT=yes\nIPADDR=10.44.0.11\nPREFIX=24\nKEY1={MARKER}\n",
    "n1.yaml": f"network:\n  version: 2\n  ethernets:\n    eno1:\n      auth:\n        password: {MARKER}\n",
    "n1.iptables": f"""\
*filter
:INPUT DROP [0:0]
-A INPUT -j LOG --log-prefix "{MARKER} "
-A INPUT -m comment --comment "{MARKER}" -j DROP
COMMIT
""",
    "cluster.conf": CLUSTER_CONF,
    "corosync.conf": COROSYNC_CONF,
}


@pytest.mark.parametrize("name", SECRETS)
def test_no_output_contains_a_secret(name, capsys):
    files = {name: SECRETS[name]} | ({} if name == "ios.cfg" else {"sw9.cfg": SWITCH.replace("sw1", "sw9")})
    assert MARKER not in str(valid_scenario(files)) + OUTPUT.read_text(encoding="utf-8")
    for options in (
        ["--json"],
        *(["--lines", fate] for fate in ("used", "not-understood", "without-influence")),
    ):
        assert run_import(files, *options) == 0
    printed = capsys.readouterr()
    assert f"{name}:" in printed.out
    assert MARKER not in printed.out + printed.err
