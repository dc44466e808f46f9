"""Shrink the scenario of a replica, by reducing its hosts and leaving the rest to the lab's defaults."""

from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from dataclasses import replace
from pathlib import Path

from _mcast.errors import HarnessError
from _mcast.scenario.cluster_config.cmap import flatten
from _mcast.scenario.cluster_config.sections import parse
from _mcast.testing.scenario_check import ScenarioCheck
from _mcast.testing.scenario_data import Section
from _mcast.testing.trial import OnProgress
from _mcast_site.replica.cluster_scenario import CLUSTER
from _mcast_site.replica.investigation import Investigation
from _mcast_site.replica.kernel_state.daemon_files import (
    AUTHKEY,
    COROSYNC,
    HOSTS,
    link_names,
    resolve_name,
    without_lab_settings,
)
from _mcast_site.replica.kernel_state.model import HostChange
from _mcast_site.replica.plans import plan_of
from _mcast_site.replica.reduction import plain_steps, reduce_replica
from _mcast_site.replica.site_replica import SiteReplica
from ..forecast import cluster_of
from ..regression import FAULT, format_scenario
from .check import with_lost_assumptions
from .cluster_keys import cluster_keys
from .layout import linux_steps, without_repetitions


def shrink_hosts(
    write: Callable[[SiteReplica], Section],
    investigation: Investigation,
    fix: Sequence[HostChange],
    on_progress: OnProgress,
) -> Section:
    """Return the first shortened scenario that passes its check in a lab. Raises HarnessError if none does.

    ``write`` returns the scenario for a replica.
    """
    whole = without_repetitions(write(investigation.replica))
    reduced = reduce_replica(investigation, fix, on_progress)
    tried, failure = [whole], HarnessError("the fault needs all settings of the hosts")
    for candidate in map(without_repetitions, _candidates(write, reduced, investigation)):
        if candidate not in tried:
            tried.append(candidate)
            on_progress("running the shortened scenario and its control")
            try:
                short = with_lost_assumptions(candidate, whole)
                ScenarioCheck(investigation.backend).verify(format_scenario(short))
            except HarnessError as error:
                failure = error
            else:
                return short
    raise failure


def _candidates(
    write: Callable[[SiteReplica], Section], reduced: SiteReplica, investigation: Investigation
) -> Iterator[Section]:
    """Yield three forms of the scenario, because the daemon can need more state than the probes do."""
    yield _with_lab_defaults(write(reduced), reduced)
    faulty = {culprit.host for culprit in investigation.findings.culprits}
    recorded = {name: host for name, host in investigation.replica.hosts.items() if name in faulty}
    with_faulty_hosts = replace(reduced, hosts=reduced.hosts | recorded)
    yield _with_lab_defaults(write(with_faulty_hosts), with_faulty_hosts)
    yield write(with_faulty_hosts)


def _with_lab_defaults(reduced: Section, replica: SiteReplica) -> Section:
    """Return a copy in which the lab supplies the addresses and the files that are not part of the fault."""
    sections = deepcopy(reduced)
    _reduce_files(sections)
    nodes, states = sections["network"]["nodes"], sections["linux_states"]
    for name in replica.hosts:  # An injected device has no recorded state.
        node = nodes[name]
        linux = node["linux"]
        linux["state"] = [state for state in linux["state"] if any(states[state].values())]
        plain = {"commands": [str(step.command) for step in plain_steps(replica, name)]}
        if linux["state"] and states[linux["state"][0]] == plain:
            del linux["managed"], linux["state"][0]
        if not linux["state"]:
            del linux["state"]
        if not linux:
            del node["linux"]
    _remove_unused_adapters(sections)
    return sections


def _reduce_files(sections: Section) -> None:
    """Omit the files that are equal on all nodes, or else state them once."""
    states = sections["linux_states"]
    file_sets = [state["files"] for state in states.values() if "files" in state]
    plan = plan_of(sections, FAULT)
    cluster = cluster_of(plan)
    if cluster is None:
        for files in file_sets:
            files.clear()  # A stream reads no files.
        return
    if not cluster.configurations or not all(COROSYNC in files for files in file_sets):
        return
    texts: dict[frozenset[tuple[str, str]], str] = {}
    for files in file_sets:
        # A corrected file can have the settings of its peers in another order.
        text = without_lab_settings(files[COROSYNC])
        files[COROSYNC] = texts.setdefault(_corosync_settings(text), text)
        hosts = files.pop(HOSTS, "")
        if names := link_names(files[COROSYNC]):
            files[HOSTS] = "".join(_host_entries(hosts, names))

    paths = (COROSYNC, HOSTS, AUTHKEY)
    equal = [path for path in paths if len({files.get(path) for files in file_sets}) == 1]
    shared = {path: text for path, text in file_sets[0].items() if path in equal and path != AUTHKEY}
    for files in file_sets:
        for path in equal:
            files.pop(path, None)
    if len(equal) == len(paths) and not cluster.qnetd_host:
        sections["traffic"][CLUSTER] |= cluster_keys(cluster, plan)
    elif shared:
        states["shared-files"] = {"files": shared}
        for name in sections["traffic"][CLUSTER]["corosync"]:
            sections["network"]["nodes"][name]["linux"]["state"].append("shared-files")


def _corosync_settings(text: str) -> frozenset[tuple[str, str]]:
    settings = flatten(parse(text, Path(COROSYNC), []))
    return frozenset((key, entry.value) for key, entry in settings.items())


def _host_entries(hosts: str, names: Sequence[str]) -> Iterator[str]:
    """Yield the lines of a hosts file that resolves some names like another one."""
    for name in names:
        for address in resolve_name(hosts, name).values():
            yield f"{address} {name}\n"


def _command_words(sections: Section, node: str) -> set[str]:
    """Return the words of a node's commands. The name of a sysctl counts as several words."""
    initial = sections["network"]["nodes"][node].get("linux", {})
    states = [sections["linux_states"][name] for name in initial.get("state", ())]
    steps = [step for step in linux_steps(sections) if step.get("node", node) == node]
    words: set[str] = set()
    for section in (initial, *states, *steps):
        for command in section.get("commands", ()):
            words.update(str(command).replace(".", " ").split())
    return words


def _remove_unused_adapters(sections: Section) -> None:
    """Remove the adapters without an address that no command names, and the switches that only they used."""
    network = sections["network"]
    vacated, occupied = set(), set()
    for name, node in network["nodes"].items():
        words = _command_words(sections, name)
        for adapter, nic in list(node["nics"].items()):
            switch = nic["on"].partition(":")[0]
            if adapter in words or set(nic) != {"on"} or len(node["nics"]) == 1:
                occupied.add(switch)
            else:
                del node["nics"][adapter]
                vacated.add(switch)
    for switch in vacated - occupied:
        if "ports" not in network["switches"].get(switch, {}):  # A real switch can lie between two others.
            network["switches"].pop(switch, None)
