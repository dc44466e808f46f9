"""The quorum settings of one node, as described in votequorum(5) and corosync-qdevice(8)."""

from __future__ import annotations

from dataclasses import dataclass

_HEARTBEAT_SHARE = 0.8
_HEARTBEAT_LIMITS_S = (1.0, 120.0)


@dataclass(frozen=True, slots=True, kw_only=True)
class DeviceConfig:
    """The settings of a quorum device. ``tie_breaker`` is "lowest", "highest" or a node ID."""

    algorithm: str = "ffsplit"
    tie_breaker: str | int = "lowest"
    votes: int | None = None
    timeout_s: float = 10.0
    sync_timeout_s: float = 30.0
    connect_timeout_s: float | None = None
    keeps_active_partition: bool = True

    @property
    def heartbeat_s(self) -> float:
        """The interval between the echo requests that qdevice sends to qnetd."""
        shortest_s, longest_s = _HEARTBEAT_LIMITS_S
        return min(max(self.timeout_s * _HEARTBEAT_SHARE, shortest_s), longest_s)

    @property
    def poll_s(self) -> float:
        """The interval at which qdevice repeats its vote to corosync."""
        return self.timeout_s / 2


@dataclass(frozen=True, slots=True, kw_only=True)
class QuorumConfig:
    """The quorum options as configured. The properties resolve defaults and conflicts as corosync does.

    ``node_ids`` and ``votes`` describe the node list. ``auto_tie_breaker`` is "lowest", "highest", a list of
    node IDs, or None if the option is off.
    """

    node_ids: tuple[int, ...]
    votes: tuple[int, ...]
    expected_votes: int | None = None
    two_node: bool = False
    wait_for_all: bool | None = None
    last_man_standing: bool = False
    last_man_standing_window_s: float = 10.0
    auto_tie_breaker: str | tuple[int, ...] | None = None
    allow_downscale: bool = False
    device: DeviceConfig | None = None
    config_version: int = 0
    """The value of ``totem.config_version``, which the nodes compare when they synchronise a ring."""

    @property
    def waits_for_all(self) -> bool:
        """Whether wait_for_all is in effect. It defaults to the value of two_node."""
        return self.two_node if self.wait_for_all is None else self.wait_for_all

    @property
    def is_two_node(self) -> bool:
        """Whether two_node is in effect. Setting auto_tie_breaker disables two_node."""
        return self.two_node and self.auto_tie_breaker is None

    @property
    def tie_breaker(self) -> str | tuple[int, ...] | None:
        """The auto_tie_breaker in effect. An odd number of votes disables it unless wait_for_all is on."""
        return None if sum(self.votes) % 2 and not self.waits_for_all else self.auto_tie_breaker

    @property
    def device_votes(self) -> int:
        """The number of votes of the quorum device. The default is the sum of the nodes' votes minus one."""
        if self.device is None:
            return 0
        return sum(self.votes) - 1 if self.device.votes is None else self.device.votes

    @property
    def runs_device(self) -> bool:
        """Whether qdevice starts. With ffsplit, the device and each node must have exactly one vote."""
        device = self.device
        return device is not None and (device.algorithm != "ffsplit" or {device.votes, *self.votes} == {1})

    @property
    def initial_expected_votes(self) -> int:
        """The expected votes of a node that has just started.

        The quorum device's votes are included only if ``device.votes`` is unset. With allow_downscale,
        corosync ignores the configured expected votes and calculates them from the node list.
        """
        if self.expected_votes and not self.allow_downscale:
            return self.expected_votes
        is_default = self.device is not None and self.device.votes is None
        return sum(self.votes) + (self.device_votes if is_default else 0)
