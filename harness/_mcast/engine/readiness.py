"""Derive from the host checks whether this host is ready for each use of the harness."""

from collections.abc import Sequence

from .host_checks import (
    BONDING,
    COROSYNC,
    DEBIAN_KEYRING,
    MMDEBSTRAP,
    SUBORDINATE_IDS,
    VIRTUAL_TIME,
    VLAN_FILTERING,
    VLANS,
    Finding,
)
from .kernels.support import is_supported_host

_CI = "scenarios in CI"
_FAULTS = "reproducing faults"
_FIXES = "validating fixes"
_BOOT = "booted nodes"

_BOOT_CHECKS = (COROSYNC, MMDEBSTRAP, DEBIAN_KEYRING, SUBORDINATE_IDS, VIRTUAL_TIME)

_WITHOUT_LABS = {
    _CI: "scenarios are only predicted (mcast predict)",
    _FAULTS: "mcast diagnose uses only its rules and the model",
    _FIXES: "mcast rehearse only predicts the steps, and never passes",
}
_WITHOUT_KERNEL = {
    _FAULTS: "mcast diagnose needs up to 20 minutes",
    _FIXES: "mcast rehearse runs in real time without real fencing",
}
_DEVICE_CHECKS = (VLANS, VLAN_FILTERING, BONDING)
_WITHOUT_DEVICES = {
    _FAULTS: "cannot fully restore a site that needs",
    _FIXES: "only predicts a site that needs",
}
_WITHOUT_COROSYNC = {
    _FAULTS: "a built-in node stands in for corosync, so corosync.conf is not tested",
    _FIXES: _WITHOUT_LABS[_FIXES],
}


def assess_uses(checks: Sequence[Finding]) -> tuple[Finding, ...]:
    """Return one finding for each use, with the remedies for everything that the use lacks."""
    return (*(_assess(use, checks) for use in (_CI, _FAULTS, _FIXES)), _assess_boot(checks))


def _assess_boot(checks: Sequence[Finding]) -> Finding:
    gaps = [check for check in checks if check.name in _BOOT_CHECKS and not check.ok]
    if not any(check.name == VIRTUAL_TIME for check in checks):  # The host does not run Linux.
        gaps = [check for check in checks if not check.ok]
    if not gaps:
        return Finding(name=_BOOT, ok=True, detail="ready")
    cost = "mcast check-change --boot cannot run"
    if [check.name for check in gaps] == [VIRTUAL_TIME]:
        cost = "mcast check-change --boot needs root and up to half an hour"
    return Finding(
        name=_BOOT,
        ok=False,
        detail="missing " + ", ".join(check.name for check in gaps),
        cure="; and ".join(check.cure for check in gaps),
        cost=cost,
    )


def _assess(use: str, checks: Sequence[Finding]) -> Finding:
    by_name = {check.name: check for check in checks}
    obstacle = next((check for check in checks if check.needed and not check.ok), None)
    # These two checks run only on Linux.
    kernel, corosync = by_name.get(VIRTUAL_TIME), by_name.get(COROSYNC)
    has_kernel = kernel is not None and kernel.ok

    gaps: list[tuple[Finding, str]] = []
    if obstacle is not None and not has_kernel:
        # The kernel needs no privileges, so it replaces whatever the labs in namespaces lack.
        gaps.append((kernel if kernel is not None and is_supported_host() else obstacle, _WITHOUT_LABS[use]))
    elif kernel is not None and not has_kernel and use in _WITHOUT_KERNEL:
        gaps.append((kernel, _describe_real_time(use, checks)))
    if corosync is not None and not corosync.ok and use in _WITHOUT_COROSYNC:
        gaps.append((corosync, _WITHOUT_COROSYNC[use]))

    if not gaps:
        needs_option = use == _CI and obstacle is not None
        return Finding(name=use, ok=True, detail="ready with --backend virtual" if needs_option else "ready")
    costs = [cost for _, cost in gaps]
    if _WITHOUT_LABS[use] in costs:
        costs = [_WITHOUT_LABS[use]]  # The other limits apply only to labs.
    return Finding(
        name=use,
        ok=False,
        detail="limited without " + " and ".join(check.name for check, _ in gaps),
        cure="; and ".join(check.cure for check, _ in gaps),
        cost="; ".join(costs),
    )


def _describe_real_time(use: str, checks: Sequence[Finding]) -> str:
    """Return the limits of a use in this host's own kernel, including the devices that the kernel lacks."""
    missing = [check.name for check in checks if check.name in _DEVICE_CHECKS and not check.ok]
    if not missing:
        return _WITHOUT_KERNEL[use]
    return f"{_WITHOUT_KERNEL[use]}, and {_WITHOUT_DEVICES[use]} {' or '.join(missing)}"
