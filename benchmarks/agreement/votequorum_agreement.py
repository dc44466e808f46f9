"""Compare the built-in votequorum with corosync's own code on generated sequences of partitions.

corosync-vqsim (Debian package corosync-vqsim) runs corosync's votequorum without a network. Each case draws
the nodes, their votes and the quorum options, and then splits, merges, stops and starts nodes. After every
step, the two implementations must agree on which nodes have quorum.

Some results depend on the order of the nodes' messages, which vqsim leaves to the process scheduler. A case
that differs is therefore repeated with random orders, and is counted separately if one of them agrees.

Usage: python -m benchmarks.agreement.votequorum_agreement [--vqsim PATH] [--seed N] [--cases N]
"""

import argparse
import random
import re
import subprocess
import tempfile
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import zip_longest
from pathlib import Path

from _mcast.net.protocols.quorum.config import QuorumConfig
from _mcast.net.protocols.quorum.votequorum import VoteQuorum
from _mcast.net.wire.quorum import NodeInfo

STEPS = 8
PARTITIONS = 3
ORDERS = 300
WINDOW_S = 0.3
SETTLE_S = 0.9
"""The time for which each step is left to settle, which includes the last_man_standing window."""
STATE = re.compile(r"\d+:(\d+): q=(\d)")


def draw_config(chance: random.Random) -> QuorumConfig:
    """Draw a configuration that corosync accepts."""
    ids = tuple(sorted(chance.sample(range(1, 12), chance.randint(2, 6))))
    is_weighted = chance.random() < 0.2
    listed = tuple(chance.sample(ids, chance.randint(1, len(ids))))
    config = QuorumConfig(
        node_ids=ids,
        votes=tuple(chance.randint(1, 3) if is_weighted else 1 for _ in ids),
        expected_votes=chance.randint(1, len(ids) + 2) if chance.random() < 0.25 else None,
        two_node=chance.random() < (0.6 if len(ids) == 2 else 0.1),
        wait_for_all=chance.choice((None, None, True, False)),
        last_man_standing=chance.random() < 0.4,
        last_man_standing_window_s=WINDOW_S,
        auto_tie_breaker=chance.choice((None, None, None, "lowest", "highest", listed)),
    )
    is_rejected = config.last_man_standing and config.tie_breaker != config.auto_tie_breaker
    return draw_config(chance) if is_rejected else config


def corosync_conf(config: QuorumConfig) -> str:
    """Return the configuration in corosync's format."""
    choice = config.auto_tie_breaker
    options = {
        "provider": "corosync_votequorum",
        "expected_votes": config.expected_votes,
        "two_node": int(config.two_node),
        "wait_for_all": None if config.wait_for_all is None else int(config.wait_for_all),
        "last_man_standing": int(config.last_man_standing),
        "last_man_standing_window": round(WINDOW_S * 1000),
        "auto_tie_breaker": int(choice is not None),
        "auto_tie_breaker_node": " ".join(map(str, choice)) if isinstance(choice, tuple) else choice,
    }
    quorum = "".join(f"{key}: {value}\n" for key, value in options.items() if value is not None)
    nodes = "".join(
        f"node {{\nnodeid: {node}\nquorum_votes: {votes}\nring0_addr: 127.0.0.{node}\n}}\n"
        for node, votes in zip(config.node_ids, config.votes, strict=True)
    )
    return f"logging {{\nto_syslog: no\n}}\nquorum {{\n{quorum}}}\nnodelist {{\n{nodes}}}\n"


class Cluster:
    """Built-in vote counters whose messages are delivered at once within each partition."""

    def __init__(self, config: QuorumConfig, order: random.Random | None) -> None:
        self.config = config
        self._order = order
        self.places: dict[int, int] = {}
        self._nodes: dict[int, VoteQuorum] = {}

    def start(self, node: int, place: int) -> None:
        """Start a node, which first forms a ring of its own."""
        self._nodes[node] = VoteQuorum(node, self.config)
        self._form((node,))
        self.places[node] = place

    def settle(self, *places: int) -> None:
        """Form a new ring in each of the given partitions, and let the timers expire."""
        for place in places:
            self._form(tuple(sorted(node for node, own in self.places.items() if own == place)))
        for state in self._nodes.values():
            state.tick(SETTLE_S)

    def quorate(self) -> dict[int, bool]:
        """Return the quorum state of each running node."""
        return {node: self._nodes[node].is_quorate for node in self.places}

    def _form(self, members: tuple[int, ...]) -> None:
        """Synchronise a ring as vqsim does, in which a node finishes as soon as it has sent its node info."""
        for node in members:
            self._nodes[node].begin_ring(members, 0.0)
        pending: dict[int, list[tuple[int, NodeInfo]]] = {node: [] for node in members}
        for sender in self._order.sample(members, len(members)) if self._order else members:
            early = self._order.randint(0, len(pending[sender])) if self._order else 0
            for _ in range(early):
                self._nodes[sender].receive(*pending[sender].pop(0))
            info = self._nodes[sender].info()
            self._nodes[sender].finish_ring()
            for queue in pending.values():
                queue.append((sender, info))
        for node, queue in pending.items():
            for sender, info in queue:
                self._nodes[node].receive(sender, info)


def take_step(cluster: Cluster, chance: random.Random) -> str:
    """Apply a random step to the built-in cluster, and return the same step as a vqsim command."""
    running = sorted(cluster.places)
    stopped = [node for node in cluster.config.node_ids if node not in running]
    place, draw = chance.randrange(PARTITIONS), chance.random()
    if stopped and draw < 0.3:
        node = chance.choice(stopped)
        cluster.start(node, place)
        cluster.settle(place)
        return f"up {place}:{node}"
    if len(running) > 1 and draw > 0.75:
        node = chance.choice(running)
        cluster.settle(cluster.places.pop(node))
        return f"down {node}"
    moved = chance.sample(running, chance.randint(1, len(running)))
    cluster.places.update(dict.fromkeys(moved, place))
    cluster.settle(*range(PARTITIONS))
    return f"move {place}:{','.join(map(str, moved))}"


def predict(seed: int, order: random.Random | None) -> tuple[QuorumConfig, list[str], list[dict[int, bool]]]:
    """Generate a case. Return its configuration, its commands and the built-in result of each command."""
    chance = random.Random(seed)
    cluster = Cluster(draw_config(chance), order)
    for node in cluster.config.node_ids:  # vqsim adds the nodes one after another
        cluster.start(node, 0)
        cluster.settle(0)
    commands, states = ["sync off"], [cluster.quorate()]
    for _ in range(STEPS):
        commands.append(take_step(cluster, chance))
        states.append(cluster.quorate())
    return cluster.config, commands, states


def compare(vqsim: str, seed: int) -> str:
    """Run one case, print any difference, and return the kind of result."""
    config, commands, expected = predict(seed, None)
    found = run_vqsim(vqsim, corosync_conf(config), commands)
    if found == expected:
        return "agree"
    if any(predict(seed, random.Random(number))[2] == found for number in range(ORDERS)):
        return "agree with another message order"
    print(f"seed {seed}: {config}")
    for command, ours, theirs in zip_longest(commands, expected, found):
        print(f"  {command}" + ("" if ours == theirs else f": built-in {ours}, corosync {theirs}"))
    return "differ"


def run_vqsim(vqsim: str, conf: str, commands: list[str]) -> list[dict[int, bool]]:
    """Return each node's quorum state after each command."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "c").write_text(conf, encoding="utf-8")  # vqsim accepts only very short paths
        with subprocess.Popen(
            (vqsim, "-c", "c"),
            cwd=folder,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            text=True,
            bufsize=1,
        ) as process:
            for command in commands:
                print(command, file=process.stdin)
                time.sleep(SETTLE_S)
                print("show", file=process.stdin)
            output, _ = process.communicate("exit\n", timeout=30)
    shown = re.findall(r"show\n(.*?)#autofence", output, re.DOTALL)
    return [{int(node): state == "1" for node, state in STATE.findall(text)} for text in shown]


def main() -> None:
    """Run the cases, and print the differences and the totals."""
    parser = argparse.ArgumentParser(description="Compare the built-in votequorum with corosync-vqsim.")
    parser.add_argument("--vqsim", default="corosync-vqsim")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--cases", type=int, default=100)
    options = parser.parse_args()
    seeds = range(options.seed, options.seed + options.cases)
    with ThreadPoolExecutor(10) as pool:
        results = Counter(pool.map(partial(compare, options.vqsim), seeds))
    print(", ".join(f"{count} {result}" for result, count in results.most_common()))


if __name__ == "__main__":
    main()
