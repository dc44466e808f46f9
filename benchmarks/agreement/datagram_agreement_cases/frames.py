"""Draw a fast stream that is fragmented or crosses a VXLAN, and one limit on its frames."""

from random import Random

from .drafts import GROUPS, Pair, Section, scenario

_DURATION_S = 5
_RATE = 200


def _draw_impairment(rng: Random, size: int) -> Section:
    """Return a queue near the stream's rate, a size filter, reordering, duplication or loss."""
    rate_kbit_s = round(_RATE * size * 8 / 1000 * rng.choice((0.6, 1.02, 2)))
    impairments: tuple[Section, ...] = (
        {"rate": f"{rate_kbit_s}kbit/s"},
        {"loss": "100%", "larger_than": rng.choice((1000, 1400, 1472))},
        {"delay": rng.choice(("10ms", "50ms")), "reorder": rng.choice(("1%", "10%"))},
        {"duplicate": rng.choice(("5%", "50%"))},
        {"loss": "1%"},
    )
    return rng.choice(impairments)


def draw_frames(rng: Random) -> Pair:
    """Return one scenario for both sides."""
    switch: Section = {"profile": "unmanaged"}
    nodes: Section = {"host1": {"on": "sw1"}, "host2": {"on": "sw1"}}
    network: Section = {"switches": {"sw1": switch}, "nodes": nodes}
    feed: Section = {"group": GROUPS[rng.choice((4, 4, 6)), False], "senders": "host1", "receivers": "host2"}
    size = rng.choice((2000, 4000, 16384))
    if rng.random() < 0.4:
        network["bridges"] = {"br": {"count": 2, "snooping": "off"}}
        network["vxlans"] = {
            "overlay": {"group": "239.0.0.5", "port": 4789, "endpoints": {"host1": "br1", "host2": "br2"}}
        }
        nodes |= {"guest1": {"on": "br1"}, "guest2": {"on": "br2"}}
        feed |= {"senders": "guest1", "receivers": "guest2"}
        size = rng.choice((200, 950, 1350, 4000))
    if rng.random() < 0.25:
        switch["storm_control"] = f"{rng.choice((50, 300, 1000))}/s"
    else:
        nodes[rng.choice(("host1", "host2"))]["impair"] = _draw_impairment(rng, size)
    drawn = scenario(_DURATION_S, network, feed | {"size": size, "rate": f"{_RATE}/s"}, [])
    return drawn, drawn
