"""Find the changes that can lock administrators out of a switch.

The other checks ignore the settings and access lists for logins, because they do not affect forwarding.
"""

from collections.abc import Iterator

from _mcast_site.ingest.configs.base.classify import defined_names, login_filter, rule_for
from _mcast_site.ingest.configs.base.line_rules import Effect
from _mcast_site.ingest.configs.base.logins import (
    FULL_RIGHTS,
    PREDEFINED_CLASSES,
    LoginRole,
    account_rights,
    defined_class,
    login_setting,
)
from _mcast_site.ingest.configs.read import Configuration
from _mcast_site.ingest.draft.progress import quote
from _mcast_site.ingest.draft.redaction import redacted_lines
from ..line_diff import Unverified, ignored_lines
from ..pairing import DevicePair

_REASON = "this access list restricts logins to the switch, so administrators may be locked out"
_SETTING_REASON = "this setting controls logins to the switch, so administrators may be locked out"
_CLASS_REASON = "this login class is not defined, so Junos rejects the commit"
_ACTIONS = {Effect.ENABLES: "permit", Effect.RESTRICTS: "deny"}


def login_findings(pair: DevicePair) -> Iterator[Unverified]:
    """Yield the changes after which a login that works now may be rejected."""
    findings = [*_setting_findings(pair), *_rights_findings(pair), *_filter_findings(pair)]
    yield from dict.fromkeys(findings)  # without duplicates


def _setting_findings(pair: DevicePair) -> Iterator[Unverified]:
    """Yield the added restrictions and login methods, and the removed means of logging in."""
    before, after = _login_settings(pair.old), _login_settings(pair.new)
    for role in LoginRole:
        old, new = before[role], after[role]
        added_lines = [number for key, number in new.items() if key not in old]
        removed_lines = [number for key, number in old.items() if key not in new]
        # A new method is reported instead of the method that it replaces.
        has_new_method = role is LoginRole.METHOD and bool(added_lines)
        if role is LoginRole.RESTRICTION or has_new_method:
            for number in added_lines:
                yield _finding(pair.new, number, "added", _SETTING_REASON)
            continue

        is_each_needed = role in {LoginRole.METHOD, LoginRole.SERVICE}
        # One remaining account or authentication server is enough to repair the others.
        are_all_removed = len(removed_lines) == len(old)
        if is_each_needed or are_all_removed:
            for number in removed_lines:
                yield _finding(pair.old, number, "removed", _SETTING_REASON)


def _login_settings(configuration: Configuration) -> dict[LoginRole, dict[str, int]]:
    """Return the first line number of each login setting, by role."""
    settings: dict[LoginRole, dict[str, int]] = {role: {} for role in LoginRole}
    for line, clause in configuration.coverage.all_clauses():
        setting = login_setting(clause)
        if setting is not None:
            role, key = setting
            settings[role].setdefault(key, line.number)
    return settings


def _rights_findings(pair: DevicePair) -> Iterator[Unverified]:
    """Yield the accounts that may lose rights, and the references to undefined login classes."""
    before, after = _rights(pair.old), _rights(pair.new)
    old_classes, new_classes = _classes(pair.old), _classes(pair.new)
    for account in _login_settings(pair.new)[LoginRole.ACCOUNT]:
        old_rights, new_rights = before.get(account, {}), after.get(account, {})
        for right, line_number in new_rights.items():
            was_undefined = right in old_rights and right not in old_classes
            is_undefined = right.startswith("class ") and right not in new_classes
            may_be_lower = bool(old_rights) and right not in old_rights and right not in FULL_RIGHTS
            if is_undefined and not was_undefined:
                yield _finding(pair.new, line_number, "added", _CLASS_REASON)
            elif may_be_lower:
                yield _finding(pair.new, line_number, "added", _SETTING_REASON)
        # A new right may replace a removed one, and has been evaluated above.
        gains_right = any(right not in old_rights for right in new_rights)
        if not gains_right:
            for right, line_number in old_rights.items():
                if right not in new_rights:
                    yield _finding(pair.old, line_number, "removed", _SETTING_REASON)


def _rights(configuration: Configuration) -> dict[str, dict[str, int]]:
    """Return the line number of each privilege level, role or login class, by account."""
    rights: dict[str, dict[str, int]] = {}
    for line, clause in configuration.coverage.all_clauses():
        assignment = account_rights(clause)
        if assignment is not None:
            account, right = assignment
            rights.setdefault(account, {})[right] = line.number
    return rights


def _classes(configuration: Configuration) -> frozenset[str]:
    """Return the login classes that Junos predefines or the configuration defines."""
    classes = set(PREDEFINED_CLASSES)
    for _, clause in configuration.coverage.all_clauses():
        classes.add(defined_class(clause))
    return frozenset(classes)


def _filter_findings(pair: DevicePair) -> Iterator[Unverified]:
    """Yield the permit entries that a login filter loses, and the deny entries that it gains above others."""
    lasting_filters = _login_filters(pair.old) & _login_filters(pair.new)
    for name in sorted(lasting_filters):
        old_entries, new_entries = _entries(pair.old, name), _entries(pair.new, name)
        if new_entries and not old_entries:  # An undefined or empty access list permits everything.
            first_line = min(new_entries)
            yield _finding(pair.new, first_line, "added")

        for removed_line in ignored_lines(pair.old, pair.new):
            if old_entries.get(removed_line.number) == "permit":
                yield _finding(pair.old, removed_line.number, "removed")

        # A deny entry below the last permit entry only repeats the implicit deny.
        permit_lines = [number for number, action in new_entries.items() if action == "permit"]
        last_permit = max(permit_lines, default=0)
        for added_line in ignored_lines(pair.new, pair.old):
            if new_entries.get(added_line.number) == "deny" and added_line.number < last_permit:
                yield _finding(pair.new, added_line.number, "added")


def _login_filters(configuration: Configuration) -> set[str]:
    """Return the names of the access lists that restrict logins."""
    names: set[str] = set()
    for _, clause in configuration.coverage.all_clauses():
        name = login_filter(clause)
        if name:
            names.add(name)
    return names


def _entries(configuration: Configuration, name: str) -> dict[int, str]:
    """Return the action of each entry of an access list, "permit" or "deny", by line number."""
    entries = {}
    for line, clause in configuration.coverage.all_clauses():
        if name not in defined_names(clause):
            continue
        rule = rule_for(clause)
        if rule is not None and rule.effect in _ACTIONS:
            entries[line.number] = _ACTIONS[rule.effect]
    return entries


def _finding(configuration: Configuration, number: int, change: str, reason: str = _REASON) -> Unverified:
    text = quote(redacted_lines(configuration.coverage)[number])
    return Unverified(
        file=configuration.coverage.source, line=number, change=change, text=text, reason=reason
    )
