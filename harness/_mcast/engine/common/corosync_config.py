"""Generate the corosync.conf with which the installed corosync runs on a lab host.

The settings of an embedded corosync.conf are passed through as text, so corosync interprets them and applies
its own defaults. The lab supplies the node list, the addresses, the logging and a replacement key.
A node's own files replace the generated ones.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import fields

from _mcast.config.cluster import KnetLink, QuorumDevice, QuorumOptions, Transport, milliseconds
from _mcast.net.wire.membership import Address
from _mcast.plan.types.model import Plan
from _mcast.plan.workloads.corosync import PlanCorosync
from _mcast.plan.workloads.corosync_fields import ResolvedName
from _mcast.plan.workloads.corosync_paths import CONFIG_FILE
from _mcast.scenario.cluster_config.corosync_safety import LAB_SETTINGS
from .host_programs import address_of

_Settings = dict[str, object]
"""Values by cmap key, such as ``totem.interface.1.mcastport``. None selects corosync's default."""

_ETHERNET_MTU = 1500
_KEY_BYTES = 128
_CRYPTO = ("totem.secauth", "totem.crypto_cipher", "totem.crypto_hash")
_REPLACED = ("bindnetaddr", "nodeid", "force_ip_version")
"""The settings that identify the original hosts. They are not copied from an embedded corosync.conf."""
_FIXED: _Settings = {"totem.version": 2, "quorum.provider": "corosync_votequorum"}
_KEY_FILE = "/etc/corosync/authkey"
_HOSTS_FILE = "/etc/hosts"
_NAME_SERVICES = "passwd: files\ngroup: files\nhosts: files\n"
"""The contents of nsswitch.conf. A lab has no name server, so a query would only time out."""
_TIMES = {
    "retransmit_s": "token_retransmit",
    "retransmits_before_loss": "token_retransmits_before_loss_const",
}
"""The corosync.conf key for each ``Times`` field whose key is not simply its name without ``_s``."""


def node_files(plan: Plan, tool: PlanCorosync, host: str, at_s: float = 0.0) -> dict[str, str]:
    """Return the files that corosync reads if it starts on a node at ``at_s``, by path."""
    own, given = tool.on(host), dict(plan.host_at(host, at_s).files)
    if CONFIG_FILE in given:
        config = f"{given[CONFIG_FILE]}\n{_lab_sections()}"
    else:
        links = (resolved_addresses(plan, tool, host, link) for link in tool.knet.links)
        server = address_of(plan.host(tool.qnetd_host), tool) if tool.qnetd_host else None
        names = [found for found in tool.resolved_names if found.host == host]
        config = configuration(own, *links, server=server, has_key_file=True, names=names)
    known = map(plan.host, (*tool.hosts, *tool.helpers))
    nodes = "".join(f"{address_of(node, tool)} {node.owner}\n" for node in known)
    return {
        CONFIG_FILE: config,
        _KEY_FILE: given.get(_KEY_FILE, _key(own)),
        _HOSTS_FILE: given.get(_HOSTS_FILE, f"127.0.0.1 localhost\n{nodes}"),
        "/etc/nsswitch.conf": _NAME_SERVICES,
        "/etc/host.conf": "multi on\n",  # as on Debian, the resolver returns every address of a name
    }


def resolved_addresses(plan: Plan, tool: PlanCorosync, host: str, link: KnetLink) -> tuple[Address, ...]:
    """Return the address that a node assumes for each node on a link, after resolving the names."""
    wrong = tool.wrong_names(host, link)
    return tuple(
        wrong[node].address if node in wrong else address_of(plan.host(interface), tool)
        for node, interface in zip(tool.hosts, tool.endpoints(link), strict=True)
    )


def configuration(
    tool: PlanCorosync,
    addresses: tuple[Address, ...],
    *other_links: tuple[Address, ...],
    server: Address | None = None,
    has_key_file: bool = False,
    names: Iterable[ResolvedName] = (),
) -> str:
    """Return the contents of corosync.conf for a node with the settings in ``tool``.

    ``addresses`` holds the address of each node on the first link, and ``other_links`` does the same for the
    remaining links. ``server`` is the address of qnetd. The result contains the key unless ``has_key_file``
    is true. The ``names`` replace their addresses in the node list, so that corosync resolves them itself.
    """
    settings = _totem(tool) | _quorum(tool) | dict(_verbatim(tool)) | _FIXED
    settings |= _addresses(tool, (addresses, *other_links))
    for found in names:
        settings[f"nodelist.node.{tool.hosts.index(found.node)}.ring{found.link}_addr"] = found.name
    if server is not None and tool.quorum.device is not None:
        settings |= {"quorum.device.net.host": server, "quorum.device.net.tls": "off"}
    if (
        tool.transport is Transport.KNET
        and {tool.knet.cipher, tool.knet.hash} != {"none"}
        and not has_key_file
    ):
        settings["totem.key"] = _key(tool)
    lines = _format({key: value for key, value in settings.items() if value is not None})
    return "".join(lines) + _lab_sections()


def _key(tool: PlanCorosync) -> str:
    return f"lab-key-{tool.knet.key_number}".ljust(_KEY_BYTES, "-")


def _lab_sections() -> str:
    return "".join(line for name, keys in LAB_SETTINGS.items() for line in _format(_below(name, keys)))


def node_name(node_id: int) -> str:
    """Return the name of a node in the generated node list."""
    return f"node{node_id}"


def _totem(tool: PlanCorosync) -> _Settings:
    found: _Settings = {"cluster_name": tool.cluster_name, "transport": tool.transport.value}
    for field in fields(tool.times):
        value = getattr(tool.times, field.name)
        key = _TIMES.get(field.name, field.name.removesuffix("_s"))
        found[key] = milliseconds(value) if field.name.endswith("_s") else value
    found["netmtu"] = None if tool.net_mtu == _ETHERNET_MTU else tool.net_mtu
    for link in tool.knet.links:
        found |= _below(f"interface.{link.number}", _interface(tool, link))
    if tool.transport is Transport.KNET:
        knet = tool.knet
        found |= {
            "link_mode": knet.link_mode.value,
            "knet_mtu": knet.mtu,
            "knet_pmtud_interval": round(knet.pmtud_interval_s),
        }
        if not any(key in _CRYPTO for key, _ in tool.verbatim):
            found |= {"crypto_cipher": knet.cipher, "crypto_hash": knet.hash}
    return _below("totem", found)


def _interface(tool: PlanCorosync, link: KnetLink) -> _Settings:
    found: _Settings = {"linknumber": link.number, "mcastport": tool.port_of(link)}
    if tool.transport is Transport.KNET:
        return found | {
            "knet_link_priority": link.priority,
            "knet_ping_interval": milliseconds(link.ping_interval_s),
            "knet_ping_timeout": milliseconds(link.ping_timeout_s),
            "knet_pong_count": link.pong_count,
        }
    if tool.broadcast:
        return found | {"broadcast": "yes"}
    return found | ({"mcastaddr": tool.group, "ttl": tool.hops} if tool.transport.needs_multicast else {})


def _quorum(tool: PlanCorosync) -> _Settings:
    options = tool.quorum
    found: _Settings = {
        "expected_votes": options.expected_votes,
        "two_node": 1 if tool.two_node else None,
        "wait_for_all": None if options.wait_for_all is None else int(options.wait_for_all),
        "allow_downscale": 1 if options.allow_downscale else None,
        **_tie_breaker(options),
    }
    if options.last_man_standing:
        window = milliseconds(options.last_man_standing_window_s)
        found |= {"last_man_standing": 1, "last_man_standing_window": window}
    if options.device is not None:
        found |= _below("device", _device(options.device))
    return _below("quorum", found)


def _tie_breaker(options: QuorumOptions) -> _Settings:
    if not options.auto_tie_breaker:
        return {}
    nodes = options.auto_tie_breaker_node
    listed = nodes if isinstance(nodes, str) else " ".join(map(str, nodes))
    return {"auto_tie_breaker": 1, "auto_tie_breaker_node": listed}


def _device(device: QuorumDevice) -> _Settings:
    return {
        "model": "net",
        "votes": device.votes,
        "timeout": milliseconds(device.timeout_s),
        "sync_timeout": milliseconds(device.sync_timeout_s),
        "net.port": device.port,
        "net.algorithm": device.algorithm,
        "net.tie_breaker": device.tie_breaker,
        "net.connect_timeout": milliseconds(device.connect_timeout_s),
        "net.keep_active_partition_tie_breaker": None if device.keep_active_partition_tie_breaker else "off",
    }


def _verbatim(tool: PlanCorosync) -> Iterator[tuple[str, str]]:
    """Yield the settings of the embedded corosync.conf that apply to the cluster in the lab."""
    links = tuple(f"totem.interface.{link.number}." for link in tool.knet.links)
    for key, value in tool.verbatim:
        is_left_out = (
            key.rpartition(".")[2] in _REPLACED
            or (key.startswith("totem.interface.") and not key.startswith(links))
            or (key.startswith("quorum.device.") and tool.quorum.device is None)
            or (key in _CRYPTO and tool.transport is not Transport.KNET)  # corosync 3 encrypts only knet
        )
        if not is_left_out:
            yield key, value


def _addresses(tool: PlanCorosync, links: tuple[tuple[Address, ...], ...]) -> _Settings:
    """Return the node list and the other settings that contain addresses."""
    found: _Settings = {"totem.ip_version": f"ipv{links[0][0].version}"}
    if tool.transport is Transport.UDP:
        found[f"totem.interface.{tool.knet.links[0].number}.bindnetaddr"] = links[0][0]
    for index, (node_id, votes) in enumerate(zip(tool.node_ids, tool.votes, strict=True)):
        node: _Settings = {"name": node_name(node_id), "nodeid": node_id, "quorum_votes": votes}
        for link, addresses in zip(tool.knet.links, links, strict=False):
            node[f"ring{link.number}_addr"] = addresses[index]
        found |= _below(f"nodelist.node.{index}", node)
    return found


def _below(section: str, settings: Mapping[str, object]) -> _Settings:
    return {f"{section}.{key}": value for key, value in settings.items()}


def _format(settings: Mapping[str, object]) -> Iterator[str]:
    """Yield the corosync.conf lines for the given settings.

    A numeric component in a key distinguishes sections that have the same name.
    """
    sections: dict[tuple[str, str], _Settings] = {}
    for key, value in settings.items():
        name, _, rest = key.partition(".")
        if not rest:
            yield f"{name}: {value}\n"
            continue
        number, _, inner = rest.partition(".")
        number, inner = (number, inner) if number.isdigit() else ("", rest)
        sections.setdefault((name, number), {})[inner] = value
    for (name, _), inner_settings in sections.items():
        yield f"{name} {{\n"
        yield from _format(inner_settings)
        yield "}\n"
