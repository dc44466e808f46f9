"""A stand-in for a staging switch, configured with ``ip`` in a namespace behind veth pairs."""

import json
import os
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import dataclass

from _mcast.engine.netns.external.ports import open_ports
from _mcast.engine.netns.linux.namespaces import create_namespace, inside, quiet_namespace
from _mcast.net.sockets.loop import Loop


@dataclass(frozen=True)
class Bench:
    """The test host, whose interfaces e1, e2 and so on are cabled to the switch ports s1, s2 and so on."""

    host: int
    switch: int

    def on_host(self, *commands: str) -> None:
        _ip(self.host, commands)

    def on_switch(self, *commands: str) -> None:
        _ip(self.switch, commands)

    def wait_for_carrier(self, *names: str, running: bool = True) -> None:
        _wait_for_carrier(self.host, names, running=running)


def _wait_for_carrier(namespace: int, names: Sequence[str], *, running: bool) -> None:
    """Wait until the operational state of interfaces is UP, or is no longer UP.

    IFF_RUNNING is not sufficient. A new veth has this flag in the state UNKNOWN, but discards all frames
    until the kernel has processed its carrier, which can take a second.
    """

    def is_reached() -> bool:
        # Unlike a dump, a request for one interface makes recent kernels process its carrier at once.
        output = _ip(namespace, [f"link show dev {name}" for name in names])
        return all((json.loads(line)[0]["operstate"] == "UP") == running for line in output.splitlines())

    with closing(Loop()) as loop:
        loop.wait_for(is_reached, 10, lambda: f"the carrier of {names}")


def _ip(namespace: int, commands: Sequence[str]) -> str:
    with inside(namespace):
        return subprocess.check_output(["ip", "-json", "-batch", "-"], input="\n".join(commands), text=True)


@contextmanager
def bench(ports: int = 3, bridge: str | None = "mcast_snooping 0") -> Iterator[Bench]:
    """Run the block in the namespace of a test host that is cabled to the bridge br0 with these options."""
    made = Bench(create_namespace(), create_namespace())
    numbers = range(1, ports + 1)
    try:
        with inside(made.switch):
            quiet_namespace()
        peer = f"netns /proc/{os.getpid()}/fd/{made.switch}"
        made.on_host(*(f"link add e{number} up type veth peer name s{number} {peer}" for number in numbers))
        if bridge is not None:
            made.on_switch(f"link add br0 up type bridge {bridge}")
        master = "" if bridge is None else "master br0"
        made.on_switch(*(f"link set s{number} up {master}" for number in numbers))
        _wait_for_carrier(made.switch, [f"s{number}" for number in numbers], running=True)
        made.wait_for_carrier(*(f"e{number}" for number in numbers))
        with inside(made.host):
            yield made
    finally:
        os.close(made.host)
        os.close(made.switch)


def unchecked_ports(names: Sequence[str]):
    """Open interfaces of a bench without the pre-flight check."""
    return open_ports(names, lambda _: None)
