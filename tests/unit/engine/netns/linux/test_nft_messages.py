"""Messages of nftables, as pyroute2 reads them."""

import struct

import pytest
from pyroute2.netlink.nfnetlink.nftsocket import (
    nft_chain_msg,
    nft_rule_msg,
    nft_set_elem_list_msg,
    nft_set_msg,
    nft_table_msg,
)

from _mcast.engine.netns.linux import nft
from _mcast.engine.netns.linux.nft import NFPROTO_BRIDGE, Base, Cmp, Hook, Meta, Regs, SetKind

KIND = SetKind(name="members", key_length=22, key_type=41, byte_order=2)


def plain(found):
    """Attributes as dictionaries, without the names' prefixes."""
    if isinstance(found, dict) and "attrs" in found:
        return {name: plain(value) for name, value in found["attrs"]}
    return [plain(one) for one in found] if isinstance(found, list) else found


def read(kind, data):
    found = kind(data)
    found.decode()
    assert found["header"]["length"] == len(data)
    assert found["nfgen_family"] == NFPROTO_BRIDGE
    return plain(found)


@pytest.mark.parametrize(
    ("expression", "name", "fields"),
    [
        (nft.meta(Meta.NFT_META_PKTTYPE), "META", {"DREG": "NFT_REG_1", "KEY": "NFT_META_PKTTYPE"}),
        (
            nft.payload((16, 4), Regs.NFT_REG32_05, Base.NETWORK),
            "PAYLOAD",
            {"DREG": "NFT_REG32_05", "BASE": "NFT_PAYLOAD_NETWORK_HEADER", "OFFSET": 16, "LEN": 4},
        ),
        (
            nft.compare(b"\x08\x00", Cmp.NFT_CMP_NEQ),
            "CMP",
            {"SREG": "NFT_REG_1", "OP": "NFT_CMP_NEQ", "DATA": {"NFTA_DATA_VALUE": b"\x08\x00"}},
        ),
        (
            nft.in_set("members", inverted=True),
            "LOOKUP",
            {"SET": "members", "SREG": "NFT_REG_1", "FLAGS": {"NFT_LOOKUP_F_INV"}},
        ),
        (nft.faster_than(1000, 20), "LIMIT", {"RATE": 1000, "UNIT": 1, "BURST": 20, "FLAGS": 1}),
        (nft.faster_than(0.5, 1), "LIMIT", {"RATE": 1800, "UNIT": 3600, "BURST": 1, "FLAGS": 1}),
        (
            nft.random_below(1_000_000),
            "NG",
            {"DREG": "NFT_REG_1", "MODULUS": 1_000_000, "TYPE": "NFT_NG_RANDOM", "OFFSET": 0},
        ),
        (
            nft.go_to("out"),
            "IMMEDIATE",
            {
                "DREG": "NFT_REG_VERDICT",
                "DATA": {"NFTA_DATA_VERDICT": {"NFTA_VERDICT_CODE": "NFT_GOTO", "NFTA_VERDICT_CHAIN": "out"}},
            },
        ),
    ],
)
def test_expression_is_decoded_by_pyroute2(expression, name, fields):
    rule = read(nft_rule_msg, nft.new_rule(NFPROTO_BRIDGE, "lab", "in", (expression,)))
    assert (rule["NFTA_RULE_TABLE"], rule["NFTA_RULE_CHAIN"]) == ("lab", "in")
    (found,) = rule["NFTA_RULE_EXPRESSIONS"]
    expected = {f"NFTA_{name}_{key}": value for key, value in fields.items()}
    assert {key: as_set(value) for key, value in found["NFTA_EXPR_DATA"].items()} == expected


def as_set(value):
    return set(value) if isinstance(value, (tuple, list, set, frozenset)) else value


def test_tables_chains_and_sets_are_decoded_by_pyroute2():
    assert read(nft_table_msg, nft.new_table(NFPROTO_BRIDGE, "lab")) == {"NFTA_TABLE_NAME": "lab"}
    chain = read(nft_chain_msg, nft.new_chain(NFPROTO_BRIDGE, "lab", "in", Hook.FORWARD, -5, "eth0"))
    assert (chain["NFTA_CHAIN_NAME"], chain["NFTA_CHAIN_TYPE"]) == ("in", "filter")
    assert chain["NFTA_CHAIN_HOOK"] == {
        "NFTA_HOOK_HOOKNUM": Hook.FORWARD,
        "NFTA_HOOK_PRIORITY": -5,
        "NFTA_HOOK_DEV": "eth0",
    }
    made = read(nft_set_msg, nft.new_set(NFPROTO_BRIDGE, "lab", 3, KIND))
    assert (made["NFTA_SET_NAME"], made["NFTA_SET_KEY_LEN"], made["NFTA_SET_ID"]) == ("members", 22, 3)
    assert made["NFTA_SET_USERDATA"] == [("NFTNL_UDATA_SET_KEYBYTEORDER", struct.pack("=I", 2))]


def test_set_elements_are_split_across_messages():
    keys = [struct.pack(">I18x", number) for number in range(1201)]
    messages = nft.Elements(NFPROTO_BRIDGE, "lab", KIND, add=True).messages(keys)
    read_back = [read(nft_set_elem_list_msg, one)["NFTA_SET_ELEM_LIST_ELEMENTS"] for one in messages]
    assert [len(one) for one in read_back] == [1000, 201]
    assert [one["NFTA_SET_ELEM_KEY"]["NFTA_DATA_VALUE"] for each in read_back for one in each] == keys
