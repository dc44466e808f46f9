"""Apply a router's rules to the multicast that the lab forwards in place of the router's kernel.

The firewall evaluator decides for the rules of the router's ``linux`` commands. A rule that it cannot apply
ends the run as soon as the rule could affect a datagram, so that such a run never passes.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path

from _mcast.config.linux_commands import adds_tc_filter
from _mcast.engine.common.guest import is_guest_kernel
from _mcast.errors import HostRefusedError
from _mcast.net.protocols.firewall.frames import datagram_from_frame
from _mcast.net.protocols.firewall.packet import Packet
from _mcast.net.protocols.firewall.rules import UnsupportedRuleError
from _mcast.net.sockets.loop import Loop
from _mcast.net.sockets.rtnetlink import HEADER
from _mcast.plan.types.devices import HostCommand
from _mcast.plan.types.model import Plan
lazy from _mcast.plan.router_rules import RouterFirewall
from ..linux.netlink import NETLINK_NETFILTER, NetlinkSocket, NotificationsLostError

_NFTABLES_CHANGES = 7
"""NFNLGRP_NFTABLES (linux/netfilter/nfnetlink.h)."""
_IP_FAMILIES = frozenset({1, 2, 10})
"""NFPROTO_INET, NFPROTO_IPV4 and NFPROTO_IPV6. The lab's own filters use other families."""
_STRICT_REVERSE_PATH = 1
_MAX_CACHED = 10_000


class ForwardingRules:
    """The rules of one router. Create it, and call ``load``, in the router's namespace."""

    def __init__(self, plan: Plan, router: str, loop: Loop) -> None:
        self._parse_rules = partial(RouterFirewall, plan, router)  # imports the parsers before the lab runs
        self._router = router
        self._loop = loop
        self._firewall: RouterFirewall | None = None
        self._problem = ""
        """The rule that cannot be applied to any datagram, as a phrase such as ``cannot apply "..."``."""
        self._strict_devices: frozenset[str] = frozenset()
        self._verdicts: dict[tuple[Packet, str, str], bool] = {}
        self._changes = NetlinkSocket(NETLINK_NETFILTER)
        self._changes.subscribe(_NFTABLES_CHANGES)
        loop.watch(self._changes.fileno(), self._notice_changes)

    def load(self, commands: Sequence[HostCommand]) -> None:
        """Replace the rules with those of all commands that the router has run."""
        self._has_changed()  # the commands caused these notifications
        self._verdicts.clear()
        self._strict_devices = _find_strict_devices()
        if not commands:
            return
        self._firewall = self._parse_rules(commands)
        for command in filter(adds_tc_filter, commands):
            self._problem = f'cannot apply "{command}"'

    def permit(self, frame: bytes, ingress: str, egress: str) -> bool:
        """Return whether the rules let a frame pass between two devices. Raises HostRefusedError."""
        if self._problem:
            raise self._error(self._problem)
        if ingress in self._strict_devices:
            raise self._error(f"cannot apply the strict reverse path filter of {ingress}")
        # Without its first fragment, a datagram is lost, so that fragment can stand for all.
        if self._firewall is None or (packet := datagram_from_frame(frame)) is None:
            return True
        key = (packet, ingress, egress)
        if key not in self._verdicts:
            if len(self._verdicts) >= _MAX_CACHED:
                self._verdicts.clear()
            try:
                self._verdicts[key] = self._firewall.evaluate(
                    replace(packet, interface=ingress), egress
                ).passes
            except UnsupportedRuleError as error:
                raise self._error(str(error)) from None
        return self._verdicts[key]

    def _error(self, problem: str) -> HostRefusedError:
        missing = f"the kernel cannot route multicast for {self._router}, and the lab's substitute {problem}"
        if is_guest_kernel():
            return HostRefusedError(
                missing, 'use at most 32 interfaces, and no "ttl_threshold" for IPv6 groups'
            )
        return HostRefusedError(missing, "use --backend virtual, or a kernel with CONFIG_IP_MROUTE")

    def _notice_changes(self) -> None:
        if self._has_changed():
            self._problem = 'cannot apply the rules that a program has loaded, only those of "linux" commands'

    def _has_changed(self) -> bool:
        """Return whether the IP firewall has changed since the last call."""
        try:
            messages = self._changes.receive()
        except NotificationsLostError:
            return True
        return any(message[HEADER.size] in _IP_FAMILIES for message in messages)

    def close(self) -> None:
        """Stop watching the firewall."""
        self._loop.unwatch_and_close(self._changes)


def _find_strict_devices() -> frozenset[str]:
    """Return the devices that have a strict reverse path filter. The higher of two settings applies."""
    modes = {}
    for setting in Path("/proc/sys/net/ipv4/conf").glob("*/rp_filter"):
        modes[setting.parent.name] = int(setting.read_text(encoding="ascii"))
    return frozenset(name for name, mode in modes.items() if max(mode, modes["all"]) == _STRICT_REVERSE_PATH)
