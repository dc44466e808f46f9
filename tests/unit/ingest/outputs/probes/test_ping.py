"""Which sizes pass, by what ``ping`` prints."""

import pytest

from _mcast_site.diagnosis.diagnose import diagnose
from _mcast_site.ingest.outputs.read import read

PING = """n1 $ ping -M do -s {data} -c 3 n2
PING n2 (10.0.0.2) {data}({size}) bytes of data.

--- n2 ping statistics ---
3 packets transmitted, {came} received, {lost}% packet loss, time 2041ms

"""
LINK = "2: eth0: <UP> mtu {} qdisc mq state UP mode DEFAULT group default qlen 1000\n"


def ping(size, came):
    return PING.format(data=size - 28, size=size, came=came, lost=100 - came * 100 // 3)


@pytest.mark.parametrize(
    ("text", "causes"),
    [
        (ping(1500, 3) + ping(9000, 0) + LINK.format(9000), ["size-limit"]),
        (ping(84, 3) + ping(1500, 0), ["size-limit"]),
        (ping(1500, 3) + ping(9000, 0) + LINK.format(1500), []),
        (ping(1500, 0) + LINK.format(1500), []),
        (ping(1500, 3) + ping(9000, 3) + LINK.format(9000), []),
    ],
)
def test_failed_large_pings_indicate_size_limit(text, causes):
    reading = read(text)
    assert reading.unknown == ()
    assert [cause.key for cause in diagnose(reading.facts)] == causes
