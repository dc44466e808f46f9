"""The multicast reception test, ``mn --test mcast``. When run as a script, this file acts as one test host.

All hosts join a group and send to it. Without a querier, switches expire a membership after 260 s, so the
test lasts for that time plus one minute. With ``speed=100`` the test takes 3 s. The script needs only the
standard library.
"""

import json
import socket
import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from typing import Any

lazy from mininet.log import output

GROUP, PORT = "239.192.0.1", 5405
LENGTH_S, PERIOD_S, END_S = 320.0, 1.0, 30.0
"""The duration of the multicast test, its send interval and the length of its final period, in seconds.

These times are scaled by ``speed``, like the switch's timers. A host that still receives datagrams in the
final period (END_S) counts as having received multicast until the end.
"""
_REPORT_INTERVAL_SYSCTLS = "igmpv?_unsolicited_report_interval"
"""A glob pattern for the sysctls that set the interval between a host's unsolicited IGMP reports.

The sysctl values are in milliseconds.
"""


def mcast(net: Any) -> None:
    """Test multicast between all hosts, and print how long reception lasted for each sender/receiver pair."""
    speed = max(getattr(switch, "speed", 1) for switch in net.switches)
    here = "" if speed == 1 else f" ({LENGTH_S / speed:g} s in real time)"
    output(f"*** Multicast: all hosts send to {GROUP} for {LENGTH_S:g} s{here}\n")
    program = [sys.executable, str(Path(__file__)), str(speed)]
    hosts = {host: host.popen([*program, host.IP()], stdin=subprocess.PIPE, text=True) for host in net.hosts}
    for running in hosts.values():
        running.stdout.readline()  # wait until the host is ready
    for running in hosts.values():
        running.stdin.write("\n")
        running.stdin.flush()
    last_received = {host.IP(): json.loads(running.communicate()[0]) for host, running in hosts.items()}
    names = {host.IP(): host.name for host in net.hosts}
    output("\n".join(table(last_received, names, speed)) + "\n")


def table(heard: Mapping[str, Mapping[str, float]], names: Mapping[str, str], speed: float) -> list[str]:
    """Format the results of the multicast reception test as lines of text.

    ``heard[receiver][sender]`` is the time at which the receiver last got a datagram from the sender. Both
    keys are addresses.
    """
    lines = []
    for receiver, of in heard.items():
        groups: dict[str, list[str]] = {}
        for sender in names:
            if sender != receiver:
                groups.setdefault(_until(of.get(sender), speed), []).append(names[sender])
        summary = ", ".join(f"{' '.join(senders)} {until}" for until, senders in groups.items())
        lines.append(f"{names[receiver]}: {summary}")
    return lines


def _until(last_s: float | None, speed: float) -> str:
    if last_s is None:
        return "never received"
    at_s = last_s * speed
    until = "the end" if at_s >= LENGTH_S - END_S else f"about {round(at_s, -1):.0f} s"
    return f"received until {until}"


def run_test_host(speed: float, own: str) -> dict[str, float]:
    """Send and receive multicast datagrams until the test ends.

    Return the arrival time of the last datagram from each of the other hosts.
    """
    for setting in Path("/proc/sys/net/ipv4/conf").glob(f"*/{_REPORT_INTERVAL_SYSCTLS}"):
        setting.write_text(str(max(1, round(int(setting.read_text()) / speed))), encoding="ascii")
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sock:
        interface = socket.inet_aton(own)
        sock.bind((GROUP, PORT))
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, interface)
        print("there", flush=True)  # noqa: T201
        sys.stdin.readline()  # wait until all hosts are ready
        sock.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP) + interface)
        began_s = next_s = time.monotonic()
        last_received: dict[str, float] = {}
        while (now_s := time.monotonic()) < began_s + LENGTH_S / speed:
            if now_s >= next_s:
                sock.sendto(b"mcast", (GROUP, PORT))
                next_s += PERIOD_S / speed
            sock.settimeout(max(0.0001, next_s - time.monotonic()))
            try:
                _, (source, _) = sock.recvfrom(64)
            except TimeoutError:
                continue
            if source != own:
                last_received[source] = time.monotonic() - began_s
        return last_received


if __name__ == "__main__":
    print(json.dumps(run_test_host(float(sys.argv[1]), sys.argv[2])))  # noqa: T201
