"""A slow stream that shares a limited port with a flooded stream."""


def overloaded_port(*, start: str = "0s", rate: str = "1Mbit/s", result: str = "all", seed: int = 1) -> str:
    """Return a scenario whose streams need 2.1 Mbit/s, and whose periods are multiples of each other."""
    return f"""\
scenario: A flooded stream loads a slow port
duration: 10s
seed: {seed}
network:
  switches: {{sw1: {{profile: class-d}}}}
  nodes:
    pc: {{on: sw1}}
    base: {{on: sw1}}
    arm: {{on: sw1, impair: {{rate: {rate}}}}}
traffic:
  control: {{group: 239.255.0.2, senders: base, receivers: arm, size: 1400, rate: 10/s, start: {start}}}
  camera: {{group: 239.255.0.1, senders: pc, receivers: base, size: 8000, rate: 30/s}}
expect:
  - {{deliver: control, result: {result}}}
  - {{deliver: camera, result: all}}
"""
