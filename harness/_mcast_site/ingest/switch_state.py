"""Complete the configurations of switches with the settings that only their command output shows."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from _mcast.assumptions import Assumption, AssumptionCode
from ..facts.observation import Fact
from ..facts.switch_state import SystemMtu
from ..model.devices import STANDARD_MTU
from .configs.read import Configuration
from .file_parser import InputFile


def reported_mtus(facts: Iterable[Fact]) -> dict[str, int]:
    """Return the MTU of each switch, by its lower-case name. Without a prompt, the name is empty."""
    return {fact.where.lower(): fact.size for fact in facts if isinstance(fact, SystemMtu)}


def with_reported_mtus(files: Sequence[InputFile], sizes: Mapping[str, int]) -> list[InputFile]:
    """Return the files with the reported MTU of each IOS switch whose configuration specifies none."""
    if not sizes:
        return list(files)
    switch_count = sum(bool(found.platform.profile) for file in files for found in file.configurations)
    unnamed_size = sizes.get("") if switch_count == 1 else None
    completed = []
    for file in files:
        configurations = []
        for found in file.configurations:
            size = sizes.get(found.device.host.lower(), unnamed_size)
            if size and found.device.platform == "cisco-ios" and found.device.mtu is None:
                configurations.append(with_reported_mtu(found, size))
            else:
                configurations.append(found)
        completed.append(replace(file, configurations=tuple(configurations)) if file.is_switch else file)
    return completed


def with_reported_mtu(configuration: Configuration, size: int) -> Configuration:
    """Return a configuration whose ports forward packets of a size, unless a line specifies another MTU."""
    device = replace(configuration.device, packet=size, hides_mtu=False, is_mtu_reported=True)
    return replace(configuration, device=device)


def hidden_mtus(switches: Iterable[Configuration], hosts: Iterable[Configuration]) -> Iterator[Assumption]:
    """Yield an assumption for each switch whose MTU is unknown, if any host uses jumbo frames."""
    sizes = (interface.mtu or 0 for host in hosts for interface in host.device.network.interfaces.values())
    if max(sizes, default=0) <= STANDARD_MTU:
        return
    for switch in switches:
        if switch.device.hides_mtu:
            reason = 'this model omits its MTU from the configuration; add the output of "show system mtu"'
            yield AssumptionCode.MTU.assumption(file=switch.coverage.source, reason=reason)
