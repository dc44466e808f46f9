"""The cards that a change renames, and the references to their names."""

import pytest

from _mcast_site.changes.needs.card_names import lines_naming, orphaned_cards, renamed_cards, with_card_names
from _mcast_site.ingest.load import load_site
from _mcast_site.model.attachments import FrameTracer
from support.tables import row


def card(name: str, number: int = 0) -> str:
    """Return the stanza of an interface, with an address in the subnet ``number`` unless that is 0."""
    if not number:
        return f"auto {name}\niface {name} inet manual\n"
    return f"auto {name}\niface {name} inet static\n address 10.0.{number}.1/24\n"


def bridge(ports: str, name: str = "br0") -> str:
    return f"{card(name, 99)} bridge-ports {ports}\n"


@pytest.fixture
def parse(tmp_path):
    """Return a function that parses the text of /etc/network/interfaces."""

    def configuration(text: str):
        path = tmp_path / "interfaces"
        path.write_text(text)
        (host,) = load_site([path]).hosts
        return host

    return configuration


TWO_CARDS = card("eth0", 1) + card("eth1", 2)


@pytest.mark.parametrize(
    ("old", "new", "identified", "expected"),
    [
        row(
            "the addresses identify the cards",
            TWO_CARDS,
            card("eno2", 1) + card("eno1", 2),
            {},
            {"eth0": "eno2", "eth1": "eno1"},
        ),
        row("the same scheme names another card", card("eno1", 1), card("eno2", 1), {}, {}),
        row("the new card has another address", card("eth0", 1), card("eno1", 2), {}, {}),
        row("the new card has another master", bridge("eth0"), bridge("eno1", "br1"), {}, {}),
        row(
            "the members of a bridge are paired in order",
            bridge("eth0 eth1"),
            bridge("eno1 eno2"),
            {},
            {"eth0": "eno1", "eth1": "eno2"},
        ),
        row(
            "the VLAN interfaces identify the cards",
            card("bmc", 3) + card("eth0.10", 1) + card("eth1.20", 2),
            card("bmc", 3) + card("eno2.10", 1) + card("eno1.20", 2),
            {},
            {"eth0": "eno2", "eth1": "eno1"},
        ),
        row("the old card remains", bridge("eth0"), bridge("eth0 eno1"), {}, {}),
        row("a bridge is not a card", card("eth0", 99), bridge("none"), {}, {}),
        row(
            "the loopback interface is not a card",
            card("eth0", 1) + card("eth1"),
            card("eth0", 1) + card("lo"),
            {},
            {},
        ),
        row(
            "an archive overrides the roles",
            TWO_CARDS,
            card("eno1", 1) + card("eno2", 2),
            {"eth0": "eno2", "eth1": "eno1"},
            {"eth0": "eno2", "eth1": "eno1"},
        ),
        row(
            "an identified card is not paired again",
            TWO_CARDS,
            card("eno1", 1) + card("eno2", 2),
            {"eth0": "eno2"},
            {"eth0": "eno2"},
        ),
        row(
            "the files do not use the identified cards",
            card("eth0", 1),
            card("eno1", 2),
            {"eth0": "eno9", "eth9": "eno1"},
            {},
        ),
    ],
)
def test_renamed_cards(parse, old, new, identified, expected):
    before, after = (FrameTracer(parse(text).device) for text in (old, new))
    assert renamed_cards(before, after, identified) == expected


DEFINED = bridge("eth0") + card("eth0")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        row("only the stanza is renamed", DEFINED, bridge("eth0") + card("eno1"), ["eth0"]),
        row("another new card has a master", DEFINED, bridge("eth0 eno0") + card("eno1"), ["eth0"]),
        row("the rename is complete", DEFINED, bridge("eno1") + card("eno1"), []),
        row("the stanza is only removed", DEFINED, bridge("eth0"), []),
        row("the new card joins the bridge", DEFINED, bridge("eth0 eno1") + card("eno1"), []),
        row("the old card keeps its stanza", DEFINED, DEFINED + card("eno1"), []),
        row("the old card never had a stanza", bridge("eth0"), bridge("eth0") + card("eno1"), []),
        row(
            "a VLAN interface needs no stanza",
            bridge("eth0.5") + card("eth0.5"),
            bridge("eth0.5") + card("eno1"),
            [],
        ),
    ],
)
def test_card_is_orphaned_if_a_new_card_takes_only_its_definition(parse, old, new, expected):
    before, after = (FrameTracer(parse(text).device) for text in (old, new))
    assert list(orphaned_cards(before, after)) == expected


def test_lines_name_a_card_or_its_vlan_interface_outside_comments(parse):
    text = card("eth10", 1) + "# eth1 is spare\n" + bridge("eth1.5") + card("eth1")
    lines = [line.text.strip() for line in lines_naming(parse(text), "eth1")]
    assert lines == ["bridge-ports eth1.5", "auto eth1", "iface eth1 inet manual"]


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        row("two cards", "-i eth0 -o eth1", "-i eno1 -o eno2"),
        row("a VLAN interface", "-i eth0.20", "-i eno1.20"),
        row("longer names", "eth10 veth0 eth0-peer", "eth10 veth0 eth0-peer"),
    ],
)
def test_former_names_are_replaced(text, expected):
    assert with_card_names(text, {"eth0": "eno1", "eth1": "eno2"}) == expected
