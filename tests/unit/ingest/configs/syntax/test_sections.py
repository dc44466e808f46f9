"""Where a line belongs, when indents are lost, prompts stand before it or outputs lie between."""

import re

from _mcast_site.ingest.configs.base.line_coverage import LineCoverage
from _mcast_site.ingest.configs.syntax.clauses import Statement
from _mcast_site.ingest.configs.syntax.sections import Grammar, sections
from _mcast_site.ingest.outputs.base.text import numbered_lines

_HEADS = re.compile(r"(?:vlan \d|interface \S|hostname )")


def _tree(text: str, grammar: Grammar | None = None) -> list[str]:
    """The statements of a text, each with those below it in brackets."""

    def written(one: Statement) -> str:
        below = ", ".join(written(child) for child in one.children)
        return " ".join(one.words) + (f" [{below}]" if below else "")

    coverage = LineCoverage(source="", lines=numbered_lines(text))
    return [written(one) for one in sections(coverage, grammar or Grammar(heads=_HEADS))]


def test_indentation_determines_nesting() -> None:
    assert _tree("vlan 4\n  name x\n  exit\nip igmp\n") == ["vlan 4 [name x]", "ip igmp"]


def test_common_leading_indentation_is_ignored() -> None:
    assert _tree("    vlan 4\n      name x\n    ip igmp\n") == ["vlan 4 [name x]", "ip igmp"]


def test_exit_and_block_headers_restore_nesting_without_indentation() -> None:
    assert _tree("vlan 4\nname x\nexit\nip igmp\nvlan 5\nname y\nvlan 6") == [
        "vlan 4 [name x]",
        "ip igmp",
        "vlan 5 [name y]",
        "vlan 6",
    ]


def test_bare_separator_ends_block_if_grammar_enables_it() -> None:
    text = "vlan 4\n name x\n!\n tagged 5\nvlan 6\n name y\n"
    assert _tree(text) == ["vlan 4 [name x, tagged 5]", "vlan 6 [name y]"]
    assert _tree(text, Grammar(heads=_HEADS, bare_ends=True)) == ["vlan 4 [name x]", "vlan 6 [name y]"]


def test_prompt_determines_block_membership() -> None:
    typed = "sw(config)# vlan 4\nsw(config-vlan-4)# name x\nsw(config)# ip igmp\nsw# write memory\n"
    assert _tree(typed) == ["vlan 4 [name x]", "ip igmp"]


def test_line_typed_in_unopened_block_is_ignored() -> None:
    assert _tree("sw(config-vlan-4)# ip igmp\nsw(config)# ip igmp x") == ["ip igmp x"]


def test_show_output_is_ignored_except_running_config() -> None:
    text = "sw# show vlan\nvlan 4 is up\nsw# show running-config\nip igmp\n"
    assert _tree(text, Grammar(heads=re.compile("interface "))) == ["ip igmp"]


def test_banner_ends_at_delimiter_or_after_one_line() -> None:
    assert _tree("banner motd ^C\nvlan 4\n^C\nvlan 5") == ["vlan 5"]
    assert _tree("banner motd #\nvlan 5") == ["vlan 5"]
    assert _tree("banner motd Hello\nvlan 5") == ["vlan 5"]
