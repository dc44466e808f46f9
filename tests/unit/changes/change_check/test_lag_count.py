"""Junos creates only as many LAGs as ``device-count`` specifies."""

import pytest

from support.sites.switch_effect_sites import junos


def switch(count, *lags):
    text = junos()
    if count:
        text += f"set chassis aggregated-devices ethernet device-count {count}\n"
    for number in lags:
        text += f"set interfaces ge-0/1/{number} ether-options 802.3ad ae{number}\n"
        text += f"set interfaces ae{number} aggregated-ether-options lacp active\n"
        text += f"set interfaces ae{number} unit 0 family ethernet-switching vlan members ring\n"
    return text


@pytest.mark.parametrize(
    ("old", "new", "status"),
    [
        ((1, 0), (1, 0, 1), "failed"),
        ((2, 0, 1), (1, 0, 1), "failed"),
        ((1, 0), (2, 0, 1), "passed"),
        ((8, 0), (1, 0), "passed"),
        ((2, 0), (2, 0, 7), "unverified"),
        ((2, 6), (2, 6, 7), "passed"),
        ((0,), (0, 0), "unverified"),
        ((1, 0), (0, 0), "unverified"),
    ],
)
def test_device_count_must_cover_all_lags(check_switches, old, new, status):
    assert check_switches(switch(*old), switch(*new)).status == status


def test_deactivated_device_count_is_unverified(check_switches):
    new = switch(1, 0) + "deactivate chassis aggregated-devices\n"

    assert check_switches(switch(1, 0), new).status == "unverified"
