"""Edits the single settings and the access lists of a Cisco IOS, NX-OS or Arista EOS configuration."""

import re
from collections.abc import Sequence
from contextlib import suppress

from _mcast_site.model.devices import Device, Port
from _mcast_site.model.vlan_ranges import format_ranges, vlans
from ..configs.switches.interfaces import parse_allowed_vlans
from . import cisco_syntax as syntax
from .cisco_access_lists import (
    NUMBERED_RULE,
    RULE,
    is_access_list,
    numbered_header,
    sequenced_entries,
    split_sequence,
)
from .cisco_syntax import setting_key
from .editor import CommandError, Editor, Entry

IOS, NXOS, EOS = "cisco-ios", "cisco-nxos", "arista-eos"
ALLOWED = "switchport trunk allowed vlan"
NXOS_DEFAULTS = {"no shutdown": "shutdown", "switchport": "no switchport"}
"""The defaults of NX-OS ports vary. A device saves these lines only if the opposite is its default."""


class CiscoSettingsEditor(Editor):
    """Edits the lines within a block. The subclass tracks the modes that select the block."""

    def __init__(self, platform: str) -> None:
        super().__init__()
        self._platform = platform
        self._saved: set[str] = set()
        """The lines that another version of the configuration contains."""
        self._numbered_lists: dict[Entry, str] = {}
        """The lists that the device saves as global ``access-list`` lines, with their numbers."""
        self._numbers_rules = True
        """Whether the device saves the sequence numbers of access lists."""

    # --- settings -------------------------------------------------------------------------------------------

    def _set(self, block: list[Entry], text: str) -> None:
        """Apply a command that sets, negates or resets a single setting."""
        setting = syntax.without_negation(text)
        key, is_no = setting_key(setting), text.startswith("no ")
        # The querier of a VLAN follows the global setting unless the VLAN overrides it.
        querier = syntax.VLAN_QUERIER.fullmatch(setting)
        is_inherited = querier is not None and bool(find_setting(block, querier[1] + querier[2]))
        is_saved = text in self._saved or syntax.ON_BY_DEFAULT.match(setting)
        if any(entry.text == text for entry in block):
            self._put(block, key, text)
        elif syntax.DEFAULT.fullmatch(text):
            self._put(block, key, text if self._platform == NXOS and text in NXOS_DEFAULTS else "")
        elif text == setting or (is_no and (is_inherited or is_saved)):
            if not is_no and any(syntax.may_replace(text, entry.text) for entry in block):
                self._doubt("this command may replace a similar line; remove that line first if it does")
            self._put(block, key, text)
        elif find_setting(block, key) or syntax.is_known_setting(setting):
            values = [entry.text for entry in find_setting(block, key) if not entry.text.startswith("no ")]
            has_value = setting != key and key not in {"description", "name"}
            if has_value and values and not any(_has_words(value, setting) for value in values):
                self._doubt("the configuration has another value for the setting that this command removes")
            self._put(block, key, "")
        elif longer := [entry for entry in block if entry.text.startswith(f"{setting} ")]:
            self._remove(block, longer)
        else:
            raise CommandError("the configuration does not contain the setting that this command removes")

    def _put(self, block: list[Entry], key: str, text: str, *, is_cumulative: bool = False) -> None:
        """Replace the lines of a setting. An empty text removes them."""
        entries = find_setting(block, key)
        if text and entries:
            self._change(entries.pop(), text, is_cumulative=is_cumulative)
        elif text:
            self._insert(block, text)
        self._remove(block, entries)

    def _allow_vlans(self, block: list[Entry], text: str) -> None:
        """Apply ``switchport trunk allowed vlan``, which replaces the list unless it adds or removes."""
        if not text.startswith(ALLOWED):
            raise CommandError('with a VLAN list, the effect of "no" varies between releases; use "remove"')
        device, port = Device(platform=self._platform), Port(name="")
        for line in (*(entry.text for entry in find_setting(block, ALLOWED)), text):
            arguments = line.split()[4:]
            if arguments and not parse_allowed_vlans(device, port, arguments):
                raise CommandError("this is not a valid VLAN list")
        line = f"{ALLOWED} {port.allowed or 'all'}"
        is_cumulative = text.split()[4] in {"add", "remove"}
        self._put(block, ALLOWED, "" if syntax.DEFAULT.fullmatch(line) else line, is_cumulative=is_cumulative)

    def _set_for_vlans(self, command: re.Match[str], *, is_removal: bool) -> None:
        """Apply a command that matches ``VLAN_SET``. It changes only the VLANs that it names."""
        named = vlans(command["vlans"])
        if named is None:
            raise CommandError("this is not a valid VLAN list")
        start, value = command["start"], command.string[command.end("vlans") :]
        missing = () if is_removal else named
        for entry in list(self.entries):
            own = syntax.match_vlan_set(entry.text)
            if own is None or (own["start"], own["keyword"]) != (start, command["keyword"]):
                continue
            own_value = own.string[own.end("vlans") :]
            before = set(vlans(own["vlans"]) or ())
            after = before.difference(named)
            if own_value == value:
                after.update(missing)
                missing = ()
            if not after:
                self._remove(self.entries, [entry])
            elif after != before:
                self._change(entry, f"{start}{format_ranges(after)}{own_value}", is_cumulative=True)
        if missing:
            self._insert(self.entries, f"{start}{format_ranges(missing)}{value}")

    # --- access lists ---------------------------------------------------------------------------------------

    def group_numbered_list(self, number: str) -> None:
        """Turn the global lines of a numbered list into a block, in which single entries can be edited."""
        header = numbered_header(number) if number.isdecimal() else ""
        rules = {}
        for entry in self.entries:
            match = NUMBERED_RULE.fullmatch(entry.text)
            if header and match and match["number"] == number:
                rules[entry] = match["rule"]
        if not rules:
            return
        first = next(iter(rules))
        block = Entry(text=header, origin=first.origin, causes=first.causes)
        for entry, rule in rules.items():
            block.children.append(Entry(text=rule, origin=entry.origin, causes=entry.causes))
        self.entries[self.entries.index(first)] = block
        self.entries[:] = [entry for entry in self.entries if entry not in rules]
        self._numbered_lists[block] = number

    def _edit_numbered_list(self, text: str, number: str) -> None:
        """Apply a global ``access-list`` command. Its ``no`` form deletes the whole list, not one entry."""
        block = next((entry for entry in self.entries if entry.text == numbered_header(number)), None)
        if block is None:
            self._set(self.entries, f"no access-list {number}" if text.startswith("no ") else text)
        elif text.startswith("no "):
            self._remove(self.entries, [block])
        else:
            self._edit_access_list(block.children, text.removeprefix(f"access-list {number} "))

    def _access_list(self, family: str, name: str) -> Entry:
        self.group_numbered_list(name)
        for entry in self.entries:
            words = entry.text.split()
            if is_access_list(entry.text) and (words[0], words[-1]) == (family, name):
                return entry
        raise CommandError("the configuration does not contain this access list")

    def _resequence(self, block: Entry, arguments: str) -> None:
        """Renumber a list. ``arguments`` holds the first number and the increment, which default to 10."""
        numbers = [*arguments.split(), "10", "10"][:2]
        if not all(number.isdecimal() and int(number) for number in numbers):
            raise CommandError("these are not valid sequence numbers")
        first, increment = map(int, numbers)
        for index, entry in enumerate(sequenced_entries(block.children, self._platform)):
            text = f"{first + index * increment} {split_sequence(entry.text)[1]}"
            self._change(entry, text, is_cumulative=True)

    def _edit_access_list(self, rules: list[Entry], text: str) -> None:
        """Add or remove a rule. A rule without a sequence number is appended."""
        number, rule = split_sequence(text.removeprefix("no "))
        numbers = [split_sequence(entry.text)[0] for entry in rules]
        # A remark does not filter, and shares its number with the next rule on IOS.
        if rule.startswith("remark") and (self._platform == IOS or not any(numbers)):
            with suppress(CommandError):
                self._set(rules, text)
            return
        is_duplicate = not rule.startswith("remark") and any(
            split_sequence(entry.text)[1] == rule for entry in rules
        )
        if "sequence" in text.split():
            raise CommandError('the position of a rule with the keyword "sequence" is not evaluated')
        has_rules = any(RULE.match(entry.text) for entry in rules)
        if number and has_rules and not any(numbers):
            raise CommandError("the saved access list does not show its sequence numbers")
        if text.startswith("no "):
            if number:
                matches = [entry for entry, own in zip(rules, numbers, strict=True) if own == number]
                matches = [entry for entry in matches if _has_words(entry.text, rule)]
            else:
                matches = [entry for entry in rules if split_sequence(entry.text)[1] == rule]
            if not matches:
                raise CommandError("the access list does not contain this rule")
            self._remove(rules, matches)
        elif number and any(entry.text.startswith((f"{number} permit", f"{number} deny")) for entry in rules):
            raise CommandError("the access list already contains this sequence number")
        elif number and is_duplicate:
            raise CommandError("the device ignores this rule, because the list has it at another position")
        elif number:
            self._insert(rules, text, next((at for at, own in enumerate(numbers) if own > number), None))
        elif not is_duplicate:
            is_numbered = any(numbers) if has_rules else self._numbers_rules
            self._insert(rules, f"{max(numbers, default=0) + 10} {rule}" if is_numbered else rule)


def find_setting(block: Sequence[Entry], key: str) -> list[Entry]:
    """Return the lines of a block that configure a setting."""
    return [entry for entry in block if setting_key(entry.text) == key]


def _has_words(line: str, command: str) -> bool:
    """Return whether a line contains all words of a command, which may be abbreviated."""
    words = line.lower().split()
    return all(
        word in words or (word.isalpha() and any(own.startswith(word) for own in words))
        for word in command.lower().split()
    )
