"""Apply a remedy from the JSON output of the diagnosis to a case, and fire the same trigger again."""

from collections.abc import Callable

from benchmarks.accuracy.diagnosis_cases.sites import Card, Host, Network, Switch
from benchmarks.accuracy.diagnosis_cases.switch_files import short_name
from benchmarks.accuracy.incident_cases import recording
from benchmarks.accuracy.incident_cases.cases import CRASH, Case
from benchmarks.accuracy.incident_cases.lab import IncidentLab
from benchmarks.accuracy.replica_cases.claims import Json

_NEW_NETWORK = Network(name="separate", vlan=950, prefix="10.251.0")
"""No generated site uses this VLAN or this subnet."""


def list_verified(answer: Json) -> list[Json]:
    remedies = (answer.get("incident") or {}).get("remedies", ())
    return [remedy for remedy in remedies if remedy.get("verified")]


def _enable_portfast(case: Case, settings: Json) -> None:
    listed = {short_name(port) for port in settings["ports"]}
    for switch in case.site.switches:
        for port in switch.ports:
            if f"{switch.name}:{short_name(port.name)}" in listed:
                port.portfast = True


def _set_token(case: Case, settings: Json) -> None:
    case.site.token_ms = settings["token_ms"]
    case.site.coefficient_ms = settings.get("token_coefficient_ms", case.site.coefficient_ms)


def _create_card(host_name: str, number: int, network: Network, switch: Switch) -> Card:
    return Card(
        name="ring9",
        mac=f"02:00:00:00:09:{number:02x}",
        network=network,
        address=f"{network.prefix}.{number}",
        port=switch.add_port(peer=host_name, vlan=network.vlan),
        mtu=1500,
        interface="ring9",
    )


def _add_independent_link(case: Case, settings: Json) -> None:
    """Give a link its own cards, switch and subnet. The old cards of a moved link stay in the nodes."""
    site, link = case.site, settings["link"]
    switch = Switch(name="separate", vendor="ios", index=len(site.switches), free=list(range(1, 48)))
    site.switches.append(switch)
    site.transport, site.links = "knet", max(site.links, link + 1)

    def replace_link(items: list, new: object) -> None:
        displaced = items[link : link + 1]
        items[link : link + 1] = [new]
        items += displaced

    replace_link(site.networks, _NEW_NETWORK)
    for node in site.nodes:
        replace_link(node.cards, _create_card(node.name, 10 + node.nodeid, _NEW_NETWORK, switch))


def _prioritise_cluster(case: Case, _: Json) -> None:
    case.prioritises_cluster = True


def _add_quorum_device(case: Case, _: Json) -> None:
    card = _create_card("witness", 250, case.site.networks[0], case.site.switches[0])
    case.site.qnetd = Host(name="witness", nodeid=0, cards=[card])


_REMEDIES: dict[str, Callable[[Case, Json], None]] = {
    "portfast": _enable_portfast,
    "token": _set_token,
    "independent-link": _add_independent_link,
    "priority": _prioritise_cluster,
    "quorum-device": _add_quorum_device,
}


def try_remedy(case: Case, remedy: Json) -> dict:
    """Return the remedy's kind and its problem, which is "" if no member was lost and no node was fenced."""
    if remedy["kind"] not in _REMEDIES:
        return {"kind": remedy["kind"], "problem": "the lab has nothing to which this remedy applies"}
    _REMEDIES[remedy["kind"]](case, remedy.get("settings") or {})
    outcome = recording.describe_outcome(case, recording.run_incident(IncidentLab(case)))
    lost = set().union(*outcome["lost_members"].values())
    if case.kind == CRASH:
        lost.discard(case.victim.name)
    problems = [f"{name} left the ring" for name in sorted(lost)]
    problems += [f"{name} was fenced" for name in outcome["fenced"]]
    return {"kind": remedy["kind"], "problem": "; ".join(problems)}
