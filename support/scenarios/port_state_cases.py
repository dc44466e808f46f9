"""Linux bridges with STP whose ports listen and learn. The model and the kernel's own STP must pass them."""

_STP = "profile: linux-bridge, stp: {mode: stp}"

PORT_STATE_CASES = {
    "learning port snoops the queries of a neighbour": f"""
        switches: {{br1: {{{_STP}}}, br2: {{{_STP}, querier: on}}}}
        links: [[br1, br2]]
        nodes: {{src: {{on: br1}}, rx: {{on: br2}}, idle: {{on: br1}}}}
      traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx}}}}
      timeline: [{{at: 50s, restart_switch: br1}}]
      expect: [{{load: idle, stream: feed, from: 81s, at_most: 0%}}]
    """,
    "listening port sends queries": f"""
        switches: {{br1: {{{_STP}}}, br2: {{{_STP}, querier: on}}}}
        links: [[br1, br2]]
        nodes: {{src: {{on: br1}}, rx: {{on: br2}}}}
      traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx}}}}
      timeline: [{{at: 40s, link_down: rx}}, {{at: 50s, link_up: rx}}]
      expect:
        - {{queries: rx, from: 51s, until: 63s, count: {{at_least: 5}}}}
        - {{deliver: feed, from: 51s, until: 79s, result: none}}
        - {{deliver: feed, from: 82s, result: all}}
    """,
    "alternate port learns before it forwards": f"""
        switches: {{br1: {{{_STP}}}, br2: {{{_STP}}}, br3: {{{_STP}, querier: on}}}}
        links: [[br1, br2], [br2, br3], [br3, br1]]
        nodes: {{src: {{on: br1}}, rx: {{on: br3}}}}
      traffic: {{feed: {{group: 239.1.1.1, senders: src, receivers: rx}}}}
      timeline: [{{at: 50s, link_down: [br3, br1]}}]
      expect:
        - {{queries: src, from: 53s, until: 77s, count: {{at_least: 10}}}}
        - {{deliver: feed, from: 51s, until: 79s, result: none}}
    """,
    "restarted bridge leaves ff02::6a before its ports block": f"""
        switches: {{br1: {{{_STP}, querier: on}}, br2: {{{_STP}}}}}
        links: [[br1, br2]]
        nodes: {{src: {{on: br2}}, rx: {{on: br2}}, idle: {{on: br2}}}}
      traffic: {{feed: {{group: "ff15::77", senders: src, receivers: rx}}}}
      timeline: [{{at: 135s, restart_switch: br2}}]
      expect: [{{load: idle, stream: feed, from: 170s, at_least: 100%}}]
    """,
}


def scenario_text(name: str, *, is_native: bool) -> str:
    """Return the scenario file of a case, with either the computed tree or the kernel's STP."""
    return f"""
      scenario: "{name}"
      duration: 200s
      network:
        spanning_tree: {{root: br1, native: {str(is_native).lower()}}}{PORT_STATE_CASES[name]}"""
