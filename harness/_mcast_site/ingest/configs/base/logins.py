"""Parse the statements of a switch that decide whether administrators can log in remotely."""

import re
from enum import Enum, auto

from .classify import is_negated, login_filter
from .line_coverage import Clause


class LoginRole(Enum):
    """The part that a statement plays in a login."""

    RESTRICTION = auto()
    """The statement can reject a login that would otherwise succeed."""
    METHOD = auto()
    """The statement selects how users are authenticated or authorised."""
    SERVICE = auto()
    """The statement enables SSH."""
    ACCOUNT = auto()
    SERVER = auto()
    ENABLE = auto()
    """The statement sets the password for privileged mode."""


_TERMINAL = r"(?:line|user-interface) (?:vty|ssh|class vty)(?: \d+)* "
_SERVICE = (
    r"feature ssh$|ip ssh(?: server)?(?: enable)?$|(?:ssh|stelnet) server(?: enable$| vrf \S+$|$)"
    rf"|system services ssh\b|{_TERMINAL}(?:transport input|protocol inbound) .*\b(?:ssh|all)\b"
)
_PATTERNS = {
    LoginRole.SERVICE: _SERVICE,
    LoginRole.METHOD: (
        r"aaa (?:new-model|authentication (?:login|enable|ssh)|authorization (?:exec|commands))"
        rf"|{_TERMINAL}(?:login|authorization|authentication-mode)\b|system authentication-order"
    ),
    LoginRole.RESTRICTION: (
        rf"{_TERMINAL}(?:transport input|protocol inbound|rotary|autocommand)|management ssh .*shutdown$"
        r"|crypto key zeroize|ip authorized-managers|management access-class|(?:ip )?ssh (?:server )?port "
    ),
    LoginRole.ACCOUNT: r"(?:username|local-user|system login user) (?P<name>\S+)",
    LoginRole.ENABLE: r"(?P<name>enable) (?:algorithm-type \S+ )?(?:secret|password) (?!level (?!15))",
    LoginRole.SERVER: (
        r"(?:(?:tacacs|radius)(?:-server host| server)|system (?:tacplus|radius)-server) (?P<name>\S+)"
    ),
}
_ROLES = {role: re.compile(pattern, re.IGNORECASE) for role, pattern in _PATTERNS.items()}
_JUNOS_RESTRICTION = re.compile(r"system services ssh (?:root-login deny|port |no-password)")
_ROUTEROS_RESTRICTION = re.compile(
    r"/(?:ip service(?=.*\b(?:ssh|winbox)\b)|user) .*\b(?:disabled=yes|address=[^\s\"]|port=)"
)
_SHELL = re.compile(rf"{_TERMINAL}(?:exec|shell|transport input)$")
_RIGHTS = re.compile(
    r"(?:username|system login user) (?P<name>\S+) (?:.*? )??"
    r"(?P<kind>privilege|role|class) (?P<value>\S+)"
)
_CLASS = re.compile(r"system login class (\S+)")
FULL_RIGHTS = frozenset({"privilege 15", "role network-admin", "class super-user", "class superuser"})
PREDEFINED_CLASSES = FULL_RIGHTS | {"class operator", "class read-only", "class unauthorized"}


def account_rights(clause: Clause) -> tuple[str, str] | None:
    """Return the account and the privilege level, role or login class that a statement assigns to it."""
    match = _RIGHTS.match(str(clause))
    return None if match is None else (match["name"], f"{match['kind']} {match['value']}")


def defined_class(clause: Clause) -> str:
    """Return the Junos login class that a statement defines, in the form of ``account_rights``, or ""."""
    match = _CLASS.match(str(clause))
    return "" if match is None else f"class {match[1]}"


def login_setting(clause: Clause) -> tuple[LoginRole, str] | None:
    """Return the role of a statement, and the account, server, service or setting that it identifies.

    Return None if the statement does not affect remote logins.
    """
    if _ROUTEROS_RESTRICTION.match(str(clause)):
        return LoginRole.RESTRICTION, str(clause)
    text = " ".join((*clause.context, clause.text.partition(" ")[2] if is_negated(clause) else clause.text))
    if login_filter(clause) or _JUNOS_RESTRICTION.match(text):
        return LoginRole.RESTRICTION, text
    role, match = next(((r, m) for r, form in _ROLES.items() if (m := form.match(text))), (None, None))
    if is_negated(clause):
        is_closed = role is LoginRole.SERVICE or _SHELL.match(text)
        return (LoginRole.RESTRICTION, str(clause)) if is_closed else None
    if role is None or match is None:
        return None
    if role is LoginRole.SERVICE:
        # The other protocols of a terminal line, and the range of lines, do not identify the service.
        return role, "terminal" if re.match(_TERMINAL, text) else match[0]
    return role, match.groupdict().get("name") or text
