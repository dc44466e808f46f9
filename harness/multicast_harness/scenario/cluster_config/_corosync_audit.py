"""Find the settings in a corosync.conf that the plan does not model.

Every key is reported, unless the plan uses it or this module lists it as having no effect on the network.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from multicast_harness.assumptions import AssumptionKind
from multicast_harness.scenario.cluster_config import keys
from multicast_harness.scenario.cluster_config._corosync_rejections import encryption_of, rejections
from multicast_harness.scenario.cluster_config._gaps import (
    BROADCAST,
    NOT_MODELLED,
    REPEATED,
    SECOND_LINK,
    Audit,
    Gap,
    Scope,
    Setting,
    quote,
)
from multicast_harness.scenario.cluster_config.keys import _words
from multicast_harness.scenario.cluster_config.model import ClusterConfig
from multicast_harness.scenario.cluster_config.sections import Entry, Section
from multicast_harness.scenario.source.suggestions import closest

TIMERS = _words(
    """
    token token_retransmit token_retransmits_before_loss_const hold consensus join merge fail_recv_const
    seqno_unchanged_const miss_count_const window_size max_messages
    """
)
_PLANNED = {
    "totem": TIMERS | {"cluster_name", "transport", "netmtu", "token_coefficient"},
    "totem.interface": {"ringnumber", "linknumber", "mcastaddr", "mcastport", "ttl"},
    "totem.interface.member": {"memberaddr"},
    "nodelist.node": {"ring0_addr", "quorum_votes"},
    "quorum": {"expected_votes", "two_node", "provider"},
}
_HARMLESS = {
    # Corosync 1 selects its wire compatibility outside any section.
    "": {"compatibility"},
    "totem": {
        # The planner compares these between the nodes, and with the scenario.
        *("config_version", "ip_version", "secauth", "crypto_cipher", "crypto_hash", "key"),
        # These are local to a node, or only affect its log.
        *("version", "nodeid", "clear_node_high_bit", "threads", "token_warning", "keyfile"),
        *("crypto_model", "crypto_type", "crypto_compat"),
        # All nodes of a plan are listed in the configuration.
        "block_unlisted_ips",
    },
    "totem.interface": {"bindnetaddr"},
    "nodelist.node": {"name", "nodeid"},
    # These only tune an option that is reported itself.
    "quorum": {"last_man_standing_window", "auto_tie_breaker_node", "leaving_timeout", "quorumdev_poll"},
}
_LOCAL_SECTIONS = frozenset({"logging", "uidgid", "system", "qb", "aisexec", "amf", "service", "event"})
"""The corosync.conf sections that have no effect on the network.

They configure logging, permissions, scheduling and the services that run on top of the ring.
"""
_INACTIVE = {
    "broadcast": {"no", "off", "0", "false"},
    "vsftype": {"none"},
    "send_join": {"0"},
    "heartbeat_failures_allowed": {"0"},
    "cancel_token_hold_on_retransmit": {"no"},
    "knet_compression_model": {"none"},
    "knet_transport": {"udp"},
    "knet_mtu": {"0"},
    **{
        key: {"0"}
        for key in (
            *("wait_for_all", "last_man_standing", "auto_tie_breaker"),
            *("allow_downscale", "expected_votes_tracking"),
        )
    },
}
"""The values of each corosync.conf key that are equivalent to corosync's default behaviour.

The plan assumes the default behaviour, so the audit does not report these values.
"""
_MULTI_LINK = re.compile(r"link_mode|knet_link_priority|rrp_\w+")
_OTHER_LINK = re.compile(r"ring[1-7]_addr")
_UNKNOWN_KEY = "this key is not recognised, so it was ignored"


def audit(root: Section, config: ClusterConfig) -> Audit:
    """Return the settings in a parsed corosync.conf that the simulation does not model."""
    interfaces = [section for totem in root.named("totem") for section in totem.named("interface")]
    first = next((section for section in interfaces if _link_number(section) == "0"), None)
    nodes = [node for section in root.named("nodelist") for node in section.named("node")]
    has_more_links = any(_link_number(section) != "0" for section in interfaces) or any(
        _OTHER_LINK.fullmatch(entry.key) for node in nodes for entry in node.entries
    )
    global_sections = (*root.named("totem"), *filter(None, [first]), *root.named("quorum"))
    settings = {
        entry.key: Setting(entry.line, entry.value)
        for section in global_sections
        for entry in section.entries
    }
    gaps = (
        *rejections(root, config, settings, has_more_links=has_more_links),
        *_section_gaps(root, "", first, has_more_links=has_more_links),
        *_provider_gaps(settings),
    )
    addresses = filter(None, (node.last("ring0_addr") for node in nodes))
    return Audit(
        gaps=gaps,
        settings=settings,
        addresses=tuple(Setting(entry.line, entry.value) for entry in addresses),
        encryption=encryption_of(settings),
    )


def _link_number(interface: Section) -> str:
    entry = interface.last("ringnumber") or interface.last("linknumber")
    return "0" if entry is None else entry.value


def _section_gaps(
    section: Section, path: str, first: Section | None, *, has_more_links: bool
) -> Iterator[Gap]:
    for entry in section.entries:
        if (has_more_links or not _MULTI_LINK.fullmatch(entry.key)) and (gap := _entry_gap(entry, path)):
            yield gap
    for child in section.sections:
        child_path = f"{path}.{child.name}" if path else child.name
        text = quote(child.name)
        if child_path in _LOCAL_SECTIONS:
            continue
        if child_path == "quorum.device":
            reason = "the quorum device and its votes are not modelled"
            yield Gap(line=child.line, text=text, reason=reason, scope=Scope.QUORUM)
        elif child_path == "totem.interface" and child is not first:
            yield Gap(
                line=child.line, text=text, reason=REPEATED if _link_number(child) == "0" else SECOND_LINK
            )
        elif child_path in _PLANNED or child_path == "nodelist":
            yield from _section_gaps(child, child_path, first, has_more_links=has_more_links)
        else:
            yield Gap(line=child.line, text=text, reason="this section is not modelled")


def _entry_gap(entry: Entry, path: str) -> Gap | None:
    key = entry.key
    if key in _PLANNED.get(path, ()) or key in _HARMLESS.get(path, ()):
        return None
    text = quote(key, entry.value)
    if path == "nodelist.node" and _OTHER_LINK.fullmatch(key):
        return Gap(line=entry.line, text=text, reason=SECOND_LINK)
    known = keys.COROSYNC.get(path, frozenset())
    if key not in known:
        # The value of an unknown key is never quoted, because it may be a secret under a misspelt name.
        reason = _UNKNOWN_KEY + closest(key, known)
        return Gap(line=entry.line, text=quote(key), reason=reason, kind=AssumptionKind.NOT_PARSED)
    if entry.value.lower() in _INACTIVE.get(key, ()):
        return None
    if path == "quorum":
        reason = f"{key} is not modelled, so quorum is a simple majority of the expected votes"
        return Gap(line=entry.line, text=text, reason=reason, scope=Scope.QUORUM)
    return Gap(line=entry.line, text=text, reason=_reason(key))


def _reason(key: str) -> str:
    if key == "broadcast":
        return BROADCAST
    if _MULTI_LINK.fullmatch(key):
        return "link selection in a cluster with several links is not modelled"
    return "kronosnet settings are not modelled" if key.startswith("knet_") else NOT_MODELLED


def _provider_gaps(settings: Mapping[str, Setting]) -> Iterator[Gap]:
    provider = settings.get("provider")
    if provider is None:
        reason = "the configuration has no quorum provider, so corosync_votequorum is assumed"
        yield Gap(line=1, text="", reason=reason, kind=AssumptionKind.GUESS, scope=Scope.QUORUM)
    elif provider.value != "corosync_votequorum":
        reason = "only the quorum provider corosync_votequorum is modelled"
        yield Gap(
            line=provider.line, text=quote("provider", provider.value), reason=reason, scope=Scope.QUORUM
        )
