"""Combine the votequorum options of a scenario with those of its embedded cluster configuration."""

from collections.abc import Mapping
from dataclasses import replace

from _mcast.config.cluster import ClusterConfig, QuorumDevice, QuorumOptions
from _mcast.scenario.sections.cluster_options import QuorumDeviceUse
from _mcast.scenario.sections.tools import CorosyncUse
from ..types.tool_use import Use
from .cluster_links import find_interface

_OPTION_FIELDS = {
    "expected_votes": "expected_votes",
    "wait_for_all": "wait_for_all",
    "last_man_standing": "last_man_standing",
    "last_man_standing_window": "last_man_standing_window_s",
    "allow_downscale": "allow_downscale",
}
_DEVICE_FIELDS = {
    "algorithm": "algorithm",
    "votes": "votes",
    "port": "port",
    "timeout": "timeout_s",
    "sync_timeout": "sync_timeout_s",
}
_ORDERS = ("lowest", "highest")


def plan_quorum_options(
    use: Use[CorosyncUse], found: ClusterConfig | None, ids: Mapping[str, int]
) -> tuple[QuorumOptions, str]:
    """Return the quorum options and the host that runs qnetd. ``ids`` maps each cluster node to its ID.

    A quorum device in the configuration file is left out if the scenario does not have its host.
    ``cluster_assumptions`` reports such a device.
    """
    written = use.written
    options = QuorumOptions() if found is None else replace(found.quorum, expected_votes=found.expected_votes)
    options = replace(options, **written.given_values(_OPTION_FIELDS))
    if "auto_tie_breaker" in written.model_fields_set:
        options = _with_tie_breaker(use, options, ids)
    device = options.device
    if "quorum_device" in written.model_fields_set:
        keys = written.quorum_device
        device = None if keys is None else _with_device_keys(use, device, keys, ids)
    host = "" if device is None else _find_server(use, device.host)
    if device is not None and not host and written.quorum_device is not None:
        if device.host and written.quorum_device.on is not None:
            use.node("quorum_device", device.host, use.names.hosts)
        else:
            use.mistake("quorum_device", 'no node runs qnetd; name one with a key such as "on: arbiter"')
    return replace(options, device=device if host else None), host


def _with_tie_breaker(use: Use[CorosyncUse], options: QuorumOptions, ids: Mapping[str, int]) -> QuorumOptions:
    names = tuple(map(use.names.canonical, use.written.auto_tie_breaker))
    if len(names) == 1 and names[0] in _ORDERS:
        return replace(options, auto_tie_breaker=True, auto_tie_breaker_node=names[0])
    listed = tuple(ids[name] for name in names if use.node("auto_tie_breaker", name, tuple(ids)))
    return replace(options, auto_tie_breaker=bool(listed), auto_tie_breaker_node=listed or "lowest")


def _with_device_keys(
    use: Use[CorosyncUse], configured: QuorumDevice | None, written: QuorumDeviceUse, ids: Mapping[str, int]
) -> QuorumDevice:
    device = replace(configured or QuorumDevice(host=""), **written.given_values(_DEVICE_FIELDS))
    if written.votes is None and (configured is None or configured.algorithm != device.algorithm):
        device = replace(device, votes=1 if device.algorithm == "ffsplit" else None)
    if "tie_breaker" in written.model_fields_set:
        name = use.names.canonical(written.tie_breaker)
        if name in _ORDERS or use.node("quorum_device", name, tuple(ids)):
            device = replace(device, tie_breaker=name if name in _ORDERS else ids[name])
    return replace(device, host=written.on or device.host)


def _find_server(use: Use[CorosyncUse], host: str) -> str:
    """Return the host or interface that an address or name refers to, or an empty string."""
    if (interface := find_interface(use.devices, host)) is not None:
        return interface.name
    return next((name for name in (host, host.partition(".")[0]) if name in use.names.hosts), "")
