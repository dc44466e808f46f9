"""A scenario in which a fault can leave incomplete datagrams in the receiver's reassembly memory."""

LOSS = "[{at: 1s, impair: {between: [b, sw1], loss: 10%}}, {at: 6s, repair: b}]"


def scenario_text(
    *,
    group="239.1.1.1",
    size=64000,
    rate=10,
    timeline=LOSS,
    switch="",
    window="from: 7s",
    duration_s=9,
    speed=1,
):
    """Return a scenario that expects every large datagram in ``window`` to arrive."""
    return f"""\
scenario: Large datagrams arrive again after a fault
source: rmw_fastrtps issue 454
duration: {duration_s}s
speed: {speed}
network:
  switches: {{sw1: {{profile: class-d, {switch}}}}}
  nodes: {{a: {{on: sw1}}, b: {{on: sw1}}}}
traffic:
  cloud: {{group: "{group}", port: 7401, senders: a, receivers: b, rate: {rate}/s, size: {size}}}
timeline: {timeline}
expect: [{{deliver: cloud, {window}, result: all}}]
"""
