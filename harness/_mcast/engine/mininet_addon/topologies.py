"""The bundled topologies for Mininet: ``--topo two-switches,8`` or ``--topo star,leaves=3,nodes=9``."""

import sys
from collections.abc import Callable
from functools import partial

import yaml
from mininet.topo import Topo

from _mcast.scenario.topology import SUFFIX
from multicast_harness import shipped
from .command_line import plan_of

Value = str | int | float


def build(name: str, *values: Value, **named: Value) -> Topo:
    """Build one of the bundled topologies for Mininet.

    Parameters are given by name, or by position in the order in which the topology file defines them. The
    switch type is selected by --switch, so profile parameters have no effect here.
    """
    file = shipped.folder("topologies") / f"{name}{SUFFIX}"
    parameters = yaml.safe_load(file.read_text(encoding="utf-8"))["parameters"]
    if len(values) > len(parameters):
        sys.exit(
            f"too many arguments: topology {name} takes {len(parameters)} parameters: {', '.join(parameters)}"
        )
    plan = plan_of(topology={"use": name, **dict(zip(parameters, values, strict=False)), **named})
    topo = Topo()
    for switch in plan.switches:
        topo.addSwitch(switch.name)
    for host in plan.hosts:
        topo.addHost(host.name)
        topo.addLink(host.name, host.switch)
    for link in plan.links:
        topo.addLink(link.a[0], link.b[0])
    return topo


BUILDERS: dict[str, Callable[..., Topo]] = {
    path.name.removesuffix(SUFFIX): partial(build, path.name.removesuffix(SUFFIX))
    for path in sorted(shipped.folder("topologies").glob(f"*{SUFFIX}"))
}
