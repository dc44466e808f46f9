"""Parser for the VRRP instances in keepalived.conf. The defaults follow keepalived 1.3 to 2.3."""

import hashlib
import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from _mcast_site.facts.canonical import parse_ip_address
from _mcast_site.facts.gaps import GapKind
from _mcast_site.facts.traffic import VrrpInUse, VrrpNoAccept
from ..base.output_format import ParseContext, define_format, parse_float
from ..base.text import Line

_INSTANCE = re.compile(r"^vrrp_instance \S+")
_MASKED = re.compile(r"<.*|\[.*|\{.*|\$.*|[*xX.#?_-]+|.*\*\*\*.*|(?i:redacted|hidden|removed|masked)")
"""Matches a password that was removed from the input, or that is a variable."""
_PASSWORD_LENGTH = 8
"""keepalived ignores the rest of a longer password."""
_KEY = os.urandom(32)
"""The key for password digests. It is never stored, so a digest cannot be used to test guesses."""


def _in_braces(context: ParseContext) -> Iterator[Line]:
    """Yield the lines of brace-delimited configuration sections, and mark them as recognised."""
    depth, last = 0, None
    for line in context.block.lines:
        text = re.split(r"[#!]", line.text)[0].strip()
        if line.text and (depth > 0 or not text or "{" in text or text.startswith(("include ", "vrrp_"))):
            context.at(line)
            depth, last = depth + text.count("{") - text.count("}"), line
            yield replace(line, text=text)
    if depth > 0 and last is not None:
        context.report(last, "a section of keepalived.conf is not closed", GapKind.NOT_UNDERSTOOD)


def _addresses(text: str, section: str) -> tuple[str, ...]:
    """Return the addresses in a section, without their prefix lengths and options."""
    blocks = " ".join(re.findall(rf"\b{section} ?\{{([^{{}}]*)", text))
    words = (word.partition("/")[0] for word in re.sub(r"\b(?:brd|broadcast|peer)\s+\S+", "", blocks).split())
    return tuple(str(address) for word in words for address in parse_ip_address(word))


def _value(text: str, keyword: str, form: str = r"[\w.:-]{1,64}") -> str:
    match = re.search(rf"[\s{{]{keyword} \"?({form})", text)
    return match[1] if match else ""


def _has_keyword(text: str, keyword: str) -> bool:
    return re.search(rf"[\s{{]{keyword}(?![^\s}}])", text) is not None


def _strict_keyword(text: str, shared: str) -> str:
    """Return the keyword that puts an instance in strict mode, or an empty string if there is none."""
    if _has_keyword(text, "strict_mode"):  # It means "on" without a value, and overrides vrrp_strict.
        return "" if _value(text, "strict_mode") in {"off", "false", "no"} else "strict_mode"
    return "vrrp_strict" if _has_keyword(shared, "vrrp_strict") else ""


def _no_accept(instance: VrrpInUse, lines: Sequence[Line], text: str, shared: str) -> VrrpNoAccept | None:
    """Return a fact if an instance drops the packets to its addresses. ``lines`` are searched for the cause.

    The rules follow vrrp_complete_instance() in keepalived's vrrp.c.
    """
    strict = _strict_keyword(text, shared)
    version = int(_settings(text, shared)["the VRRP version"])
    keywords = ["no_accept"] if _has_keyword(text, "no_accept") else []
    # Strict mode turns accept mode off by default, and in version 2 it also ignores the keyword accept.
    if strict and (version == 2 or not _has_keyword(text, "accept")):
        keywords.append(strict)
    if not keywords or not instance.addresses or _value(text, "priority") == "255":
        return None
    line = next((line for line in lines if _has_keyword(f" {line.text}", keywords[0])), None)
    return VrrpNoAccept(
        where=instance.where,
        at=instance.at and replace(instance.at, line=line.number if line else instance.at.line),
        keywords=" and ".join(keywords),
        addresses=instance.addresses,
        version=version,
        is_strict=bool(strict),
    )


def _settings(text: str, shared: str) -> dict[str, str]:
    """Return the effective settings on which the routers must agree. ``shared`` is the global section."""
    addresses = _addresses(text, "virtual_ipaddress")
    is_ipv6 = any(":" in address for address in addresses)
    version = (
        "3" if is_ipv6 else _value(text, "version", r"\d") or _value(shared, "vrrp_version", r"\d") or "2"
    )
    group = _value(text, "mcast_dst_ip") or _value(shared, f"vrrp_mcast_group{6 if is_ipv6 else 4}")
    destination = str(next(iter(parse_ip_address(group)), "ff02::12" if is_ipv6 else "224.0.0.18"))
    settings = {
        "the VRRP version": version,
        "virtual_ipaddress": " ".join(sorted(addresses)),
        "the destination of advertisements": "unicast" if _addresses(text, "unicast_peer") else destination,
    }
    # Version 3 has no authentication and adopts the master's interval. Strict mode ignores authentication.
    if version == "2":
        is_strict = bool(_strict_keyword(text, shared))
        settings["advert_int"] = f"{parse_float(_value(text, 'advert_int')) or 1:g}"
        settings["auth_type"] = ("" if is_strict else _value(text, "auth_type", "PASS|AH")) or "none"
    return settings


def _instance(context: ParseContext, line: Line, text: str, shared: str) -> VrrpInUse:
    vrid, settings = _value(text, "virtual_router_id", r"\d{1,3}\b"), _settings(text, shared)
    if re.search(r"(?<!auth_pass)\s(?:[$@]|include )", text):
        context.report(
            line, "VRRP settings with variables, conditions or included files", GapKind.NOT_CHECKED
        )
        settings, vrid = {}, "" if " @" in text else vrid
    password = _value(text, "auth_pass", r"[^\s\"]+") if settings.get("auth_type", "none") != "none" else ""
    if _MASKED.fullmatch(password):
        context.report(line, "VRRP passwords, which are hidden in the input", GapKind.NOT_CHECKED)
        password = ""
    secret = password.encode(errors="replace")[:_PASSWORD_LENGTH]
    return VrrpInUse(
        where=context.block.host,
        at=context.at(line),
        interface=_value(text, "interface", r"[\w.-]+"),
        peers=_addresses(text, "unicast_peer"),
        vrid=int(vrid) if vrid else None,
        addresses=_addresses(text, "virtual_ipaddress(?:_excluded)?"),
        source=next(map(str, parse_ip_address(_value(text, "unicast_src_ip"))), ""),
        settings=tuple(settings.items()),
        password_digest=hashlib.blake2b(secret, key=_KEY).digest() if secret else b"",
    )


def _parse(context: ParseContext) -> None:
    """Add a fact for each VRRP instance."""
    context.is_evaluated = True
    lines = list(_in_braces(context))
    texts = [" ".join(line.text.split()) for line in lines]
    shared = f" {' '.join(text for text in texts if re.match('(?:global_defs ?[{] )?vrrp_[vms]', text))} "
    starts = [index for index, text in enumerate(texts) if _INSTANCE.match(text)]
    for start, end in zip(starts, [*starts[1:], len(lines)], strict=False):
        text = re.split(r" (?:virtual_server|vrrp_script) ", " ".join(filter(None, texts[start:end])))[0]
        instance = _instance(context, lines[start], text, shared[:1000])
        context.facts.append(instance)
        if no_accept := _no_accept(instance, [*lines[start:end], *lines[: starts[0]]], text, shared[:1000]):
            context.facts.append(no_accept)
    strict = next((line for line in lines if line.text == "vrrp_strict"), None)
    if strict is not None and not starts:  # The instances are in another file.
        context.report(strict, "with vrrp_strict, a master may drop packets sent to its virtual address")
    if lines:
        context.report(lines[0], "VRRP priorities and tracking scripts", GapKind.NOT_CHECKED)


FORMATS = (
    define_format(
        "keepalived.conf",
        r"^(?:global_defs|vrrp_(?:instance|script) \S+) ?\{$",
        _parse,
        command=r"cat /etc/keepalived/\S+\.conf$",
    ),
)
