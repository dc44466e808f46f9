"""``--flow`` selects the traffic that ``mcast read``, ``mcast diagnose`` and the Python API evaluate."""

import json
import re
import struct

import pytest

from _mcast import cli
from _mcast.errors import ExitCode
from multicast_harness import diagnose_case
from support.sites.sosreports import STATUS, write_sosreport

RULES = """root@rx:~# iptables -S
-P INPUT DROP
-A INPUT -p igmp -j ACCEPT
-A INPUT -p udp --dport 319 -j ACCEPT
"""


@pytest.fixture
def rules(tmp_path):
    path = tmp_path / "rx.txt"
    path.write_text(RULES, encoding="utf-8")
    return str(path)


@pytest.mark.parametrize("command", ["read", "diagnose"])
@pytest.mark.parametrize(("port", "faults"), [(319, []), (320, ["host-firewall-multicast"])])
def test_firewall_is_evaluated_for_the_specified_flow(rules, capsys, command, port, faults):
    cli.execute([command, "--json", "--flow", f"224.0.1.129:{port},to=rx", rules])
    result = json.loads(capsys.readouterr().out)
    assert result["faults"] == faults
    assert [(flow["port"], flow["receivers"]) for flow in result["traffic"]["flows"]] == [(port, ["rx"])]


def test_invalid_flow_is_a_usage_error(rules, capsys):
    assert cli.execute(["read", "--flow", "10.0.0.1:319", rules]) == 4
    assert "10.0.0.1 is not a multicast group" in capsys.readouterr().err


def test_flow_is_taken_from_a_pcap_file(rules, tmp_path):
    header = struct.pack("!BBHHHBBH4B4B", 0x45, 0, 28, 0, 0, 3, 17, 0, 10, 0, 0, 5, 224, 0, 1, 129)
    frame = bytes.fromhex("01005e000181 020000000005 0800") + header + struct.pack("!4H", 319, 319, 8, 0)
    record = struct.pack("<4I", 1, 0, len(frame), len(frame)) + frame
    (tmp_path / "ptp.pcap").write_bytes(struct.pack("<IHHiIII", 0xA1B2C3D4, 2, 4, 0, 0, 65535, 1) + record)
    result = diagnose_case([rules, tmp_path / "ptp.pcap"], within_s=0).as_data()
    (flow,) = result["traffic"]["flows"]
    assert (flow["group"], flow["port"], flow["ttl"], result["causes"]) == ("224.0.1.129", 319, 3, [])


def test_unused_corosync_is_ignored_for_a_specified_flow(tmp_path):
    report = write_sosreport(tmp_path, gateway="10.0.0.254")
    (report / "etc/corosync/corosync.conf").unlink()
    (report / "sos_commands/corosync/corosync-quorumtool_-s").write_text("Cannot initialize CMAP service\n")
    case = diagnose_case(report, flows="239.1.2.3:5004", within_s=0, lab=False)
    assert not case.reading.faults
    assert "239.1.2.3" in case.report.summary.impact


@pytest.mark.parametrize(("arrives", "code"), [(True, 0), (False, ExitCode.UNVERIFIED)])
def test_healthy_cluster_does_not_verify_a_flow(tmp_path, arrives, code):
    status = STATUS.replace("Quorate:          No", "Quorate:          Yes").replace(" Activity blocked", "")
    status = re.sub(r"(Nodes:|Total votes:)( +)1", r"\g<1>\g<2>3", status).partition("\nMembership")[0]
    text = f"root@rx:~# corosync-quorumtool -s\n{status}root@rx:~# ip maddr\n2:\teth0\n\tinet  239.1.2.3\n"
    if arrives:
        text += (
            "root@rx:~# tcpdump -ni eth0\n10:00:00.000001 IP 10.1.0.5.9 > 239.1.2.3.5004: UDP, length 44\n"
        )
    (tmp_path / "rx.txt").write_text(text, encoding="utf-8")
    assert diagnose_case(tmp_path / "rx.txt", flows="239.1.2.3:5004,to=rx", within_s=0).exit_code == code
