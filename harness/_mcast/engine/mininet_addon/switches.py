"""Mininet switch classes, one for each profile: ``--switch juniper-ex,querier=on,speed=100``.

Each switch has a separate network namespace, in which a control process of the harness creates and drives the
bridge. Mininet creates the links, and starts and stops the process.
"""

import json
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from itertools import count
from typing import Any

from mininet.log import error
from mininet.node import Switch

from _mcast.scenario import profiles
from _mcast.scenario.profiles import DataPlane
from ..netns.linux.namespaces import inside
from ..netns.linux.offload import compute_checksums

READY = "ready"
SETTINGS = (
    "snooping",
    "querier",
    "unregistered",
    "fast_leave",
    "membership_interval",
    "router_port_interval",
)
"""The options that a Mininet snooping switch accepts in addition to ``speed``.

They have the same syntax as the switch settings in a scenario file.
"""
_NUMBERS = count(1)
_OF_MININET = "ovs"
"""The profile name that clashes with one of Mininet's built-in switch names.

The profile is therefore exposed to Mininet as ``openvswitch``.
"""


class SnoopingSwitch(Switch):  # type: ignore[misc]  # Mininet is untyped
    """A Mininet switch that behaves according to a switch profile.

    It accepts ``speed`` and the options in SETTINGS.
    """

    profile = profiles.load("rfc-4541")

    def __init__(self, name: str, speed: float = 1, **options: Any) -> None:
        self.speed = speed
        self._number = next(_NUMBERS)
        self._settings = {key: options.pop(key) for key in SETTINGS if key in options}
        self._control: Any = None  # a Popen, once it has been started
        self._log = tempfile.TemporaryFile("w+", encoding="utf-8")  # noqa: SIM115  open as long as the switch
        Switch.__init__(self, name, **{**options, "inNamespace": True, "dpid": f"{self._number:x}"})

    def start(self, _controllers: object) -> None:
        """Start the control process. The switch is ready once ``batchStartup`` has returned."""
        if self.profile.data_plane is DataPlane.OPENVSWITCH:
            self._complete_checksums()
        switch = {
            "name": self.name,
            "number": self._number,
            "profile": self.profile.name,
            "speed": self.speed,
            "settings": self._settings,
            "ports": [interface.name for interface in self.intfList()],
        }
        self._control = self.popen(
            [
                sys.executable,
                "-P",
                "-m",
                "_mcast.engine.mininet_addon.control",
                json.dumps(switch),
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=self._log,
            text=True,
        )

    @classmethod
    def batchStartup(cls, switches: Sequence[SnoopingSwitch]) -> Sequence[SnoopingSwitch]:  # noqa: N802
        """Wait until all switches are ready. Mininet calls this after starting each of them."""
        for switch in switches:
            if switch._control is None or switch._control.stdout.readline().strip() != READY:
                error(f"\n{switch.name}: {switch.dpctl('log')}")
                sys.exit(1)
        return switches

    def _complete_checksums(self) -> None:
        """Disable checksum offload on both ends of this switch's links.

        Open vSwitch does not complete offloaded checksums, so the interfaces must compute them.
        """
        for link in (interface.link for interface in self.intfList()):
            for end in (link.intf1, link.intf2):
                with open(f"/proc/{end.node.pid}/ns/net", "rb") as namespace, inside(namespace.fileno()):  # noqa: PTH123
                    compute_checksums(end.name)

    def stop(self, deleteIntfs: bool = True) -> None:  # noqa: N803  Mininet's own name
        """Stop the control process and remove the switch's links."""
        if self._control is not None:
            self._control.communicate()  # it exits when its input is closed
            self._control = None
        Switch.stop(self, deleteIntfs)

    def connected(self) -> bool:
        """Return whether the control process is running."""
        return self._control is not None and self._control.poll() is None

    def dpctl(self, *words: str) -> str:
        """Implement ``dpctl log``, which returns the switch's table changes since it was started."""
        if words != ("log",):
            return "usage: dpctl log (show the changes to the switches' snooping tables)\n"
        self._log.seek(0)
        return self._log.read()


def _of_profile(name: str) -> type[SnoopingSwitch]:
    profile = profiles.load(name)
    return type(name, (SnoopingSwitch,), {"profile": profile, "__doc__": profile.title})


CLASSES = {"openvswitch" if name == _OF_MININET else name: _of_profile(name) for name in profiles.names()}
