"""A lab whose namespaces, bridges and cables another program makes: it runs like any other.

The maker here is ``ip``. As in Mininet, a process stands in each namespace and keeps it.
"""

import os
import subprocess
import textwrap
from contextlib import ExitStack

import pytest

from _mcast.analysis.verdicts.model import Status
from _mcast.engine.netns import NetnsBackend
from _mcast.engine.netns.links.wiring import BRIDGE
from _mcast.engine.netns.linux.namespaces import inside, quiet_namespace
from _mcast.engine.netns.linux.sockets import INTERFACE, INTERFACE_INDEX
from _mcast.engine.runner import backends
from _mcast.engine.runner.pool import Pool
from _mcast.engine.runner.request import RunRequest
from _mcast.plan.build import build_all

pytestmark = pytest.mark.lab

SCENARIO = """
scenario: Members behind a vendor's switch and behind a Linux bridge
source: made for this test
speed: 50
duration: 40s
network:
  switches:
    sw1: {profile: class-c, querier: on}
    vmbr0: {profile: linux-bridge}
  nodes:
    a: {count: 2, on: sw1}
    b: {count: 2, on: vmbr0}
  links: chain
traffic:
  totem: {group: 239.192.0.1, rate: 1/s}
timeline:
  - {at: 10s, link_down: b1}
  - {at: 20s, link_up: b1}
  - {at: 25s, restart_node: a1}
  - {at: 26s, restart_node: b1}
expect:
  - {deliver: totem, senders: a2, to: b2, result: all}
  - {deliver: totem, senders: a2, to: b1, until: 9s, result: all}
  - {deliver: totem, senders: a2, to: b1, from: 11s, until: 19s, result: none}
  - {deliver: totem, senders: a2, to: [a1, b1], from: 30s, result: all}
"""


class WiringByCommands:
    """Makes everything with ``ip``, one command a thing."""

    def __init__(self, switches, hosts, links):
        self._switches, self._hosts, self._links = switches, hosts, links
        ends = [(host.switch, host.port) for host in hosts]
        ends += [end for link in links for end in (link.a, link.b)]
        self._indexes = {end: INTERFACE_INDEX + number for number, end in enumerate(ends, 1)}
        self._keepers = {}
        self._descriptors = {}
        self._stack = ExitStack()

    def build(self):
        for device in (*self._switches, *self._hosts):
            self._keep(device.name)
        for switch in self._switches:
            with inside(self.switch_fd(switch.name)):
                quiet_namespace()
                kind = ("type", "bridge", "mcast_snooping", "0")
                ip("link", "add", *interface(BRIDGE, INTERFACE_INDEX, switch.mac, switch.mtu), *kind)
                ip("link", "set", BRIDGE, "up")
        for host in self._hosts:
            eth0 = interface(INTERFACE, INTERFACE_INDEX, host.mac, host.mtu)
            port = (host.switch, host.port)
            self._plug(port, host.port_mac, host.port_mtu or host.mtu, (*eth0, *self._in(host.name)))
            self._enslave(port, up=host.up)
        for link in self._links:
            far = interface(link.b[1], self._indexes[link.b], link.b_mac, link.b_mtu or link.mtu)
            self._plug(link.a, link.a_mac, link.mtu, (*far, *self._in(link.b[0])))
            self._enslave(link.a, up=link.up)
            self._enslave(link.b, up=True)

    def _keep(self, name):
        """Start a process in a namespace of its own, which ends when its input does."""
        keeper = subprocess.Popen(
            ("unshare", "--net", "sh", "-c", "echo there; exec cat"),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self._stack.callback(keeper.communicate)
        assert keeper.stdout.readline() == b"there\n"
        self._keepers[name] = keeper.pid
        self._descriptors[name] = os.open(f"/proc/{keeper.pid}/ns/net", os.O_RDONLY)
        self._stack.callback(os.close, self._descriptors[name])

    def _in(self, name):
        return ("netns", str(self._keepers[name]))

    def _plug(self, port, mac, mtu, peer):
        with inside(self.switch_fd(port[0])):
            near = interface(port[1], self._indexes[port], mac, mtu)
            ip("link", "add", *near, "type", "veth", "peer", *peer)

    def _enslave(self, port, *, up):
        with inside(self.switch_fd(port[0])):
            ip("link", "set", port[1], "master", BRIDGE, "up" if up else "down")

    def switch_fd(self, switch):
        return self._descriptors[switch]

    def host_fd(self, host):
        return self._descriptors[host]

    def port_index(self, switch, port):
        return self._indexes[switch, port]

    def inner_end(self, device, port):
        raise KeyError(device)  # every cable is whole

    def carrier_follows(self, device, port, *, up):
        pass

    def close(self):
        self._stack.close()


def interface(name, index, mac, mtu):
    return ("name", name, "index", str(index), "address", mac, "mtu", str(mtu))


def ip(*words):
    subprocess.run(("ip", *words), check=True)


def test_lab_runs_on_externally_built_network(tmp_path, monkeypatch):
    monkeypatch.setattr(backends, "_FACTORIES", dict(backends._FACTORIES))
    backends.register("by-commands", lambda: NetnsBackend(WiringByCommands))
    path = tmp_path / "wiring.scenario.yaml"
    path.write_text(textwrap.dedent(SCENARIO), encoding="utf-8")
    (plan,) = build_all(path)
    with Pool(jobs=1) as pool:
        request = RunRequest(plan=plan, backend="by-commands", parent=tmp_path / "runs", compare="model")
        pool.submit("wiring", request)
        outcome = pool.wait("wiring")
    assert outcome.status is Status.PASSED, (outcome.error, outcome.verdicts)
    assert outcome.comparison is not None
    assert not outcome.comparison.differences
