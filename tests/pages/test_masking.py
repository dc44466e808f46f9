"""Masks of texts: what is replaced, what stays, and that the same thing has the same mask everywhere."""

import pytest

from _mcast.plan.build import build_all
from _mcast.reporting.html.grid import Result
from _mcast.reporting.html.masking import Mask


@pytest.mark.parametrize(
    "text",
    [
        "a query from 0.0.0.0 to 224.0.0.1 at 300.0 s",
        "ff02::1 and 33:33:00:00:00:01, 1500 bytes, p3",
        "at 12:30:15 with version 6.1.2",
        "n1 received 3/4 of them",
    ],
)
def test_text_without_identifying_data_is_unchanged(text):
    assert Mask().text(text) == text


def test_addresses_are_masked_consistently():
    mask = Mask()
    first = mask.text("10.4.5.6 queries, fe80::1 and 00:1b:21:0a:0b:0c answer in 239.192.1.1")
    assert first == "198.18.0.1 queries, 2001:db8::2 and 02:00:00:00:00:01 answer in 233.252.0.1"
    assert mask.text("10.4.5.6/24 is not 10.4.5.7") == "198.18.0.1/24 is not 198.18.0.3"
    assert mask.text("00:1B:21:0A:0B:0C") == "02:00:00:00:00:01"


def test_file_paths_are_masked():
    assert Mask().text("see /home/schulze/berlin/lab.log: no space left") == "see a file: no space left"


@pytest.mark.parametrize(
    ("text", "masked"),
    [
        ("no answer from db7.acme-bank.example: timeout", "no answer from hidden-1: timeout"),
        ("Okapi, okapi@acme.example and Okapi", "hidden-1, hidden-2 and hidden-1"),
        ("port acme1/1, enron, Gi1/0/1 and enp3s0f1", "port hidden-1/1, hidden-2, Gi1/0/1 and enp3s0f1"),
        ("\u6771\u4eac \U0001f993 is down", "hidden-1 hidden-2 is down"),
        ("2a00:1450::1: no route to host", "2001:db8::1: no route to host"),
        ("239.1.1.1..239.1.1.9", "233.252.0.1..233.252.0.2"),
        ("0011.2233.4455 and 00:11:22:33:44:55", "02:00:00:00:00:01 and 02:00:00:00:00:01"),
        ("10.44.0.311", "hidden-1"),
    ],
)
def test_text_that_is_not_known_to_be_safe_is_replaced(text, masked):
    assert Mask().text(text) == masked


def test_a_type_that_cannot_be_inspected_is_not_passed_through():
    with pytest.raises(TypeError, match="cannot mask a value of type OSError"):
        Mask().data(("text", OSError("acme")))


def test_the_name_of_a_kernel_is_masked_in_the_backend():
    result = Result(name="", title="", backend="virtual:acme-6.1", state="passed")
    assert Mask().data(result).backend == "virtual:hidden-1"


def test_a_common_word_as_a_file_name_is_replaced_only_as_a_name(tmp_path):
    file = tmp_path / "firewall.scenario.yaml"
    network = "{switches: {sw1: {}}, nodes: {n: {count: 2, on: sw1}}}"
    text = f"scenario: Drops\nsource: a test\nduration: 1s\nnetwork: {network}\nvariants: {{querier: {{}}}}\n"
    file.write_text(text, encoding="utf-8")
    (plan,) = build_all(file)
    mask = Mask()
    mask.learn(plan)
    assert mask.data((plan.name, plan.title)) == ("scenario-1::variant-1", "network-1")
    assert mask.text("the firewall of n1 drops the querier") == "the firewall of node-1 drops the querier"
