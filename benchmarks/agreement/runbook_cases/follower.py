"""Follow a runbook in the lab, as an operator who pastes each block would. This module runs in the guest."""

import re
import time
from collections.abc import Collection, Iterator
from pathlib import Path
from typing import Any

from benchmarks.agreement.runbook_lab import state, system
from benchmarks.agreement.runbook_lab.site import Site
from benchmarks.agreement.runbook_lab.stand_ins import programs
from benchmarks.agreement.runbook_lab.switches.model import format_vlans, parse_vlans

Block = dict[str, Any]
Step = dict[str, Any]

_PAUSE_S = 5
"""The time that the operator takes to move to the next device or block."""
_FORMATION_S = 60
_BOOT_S = 300
_RESTART, _AWAIT_RESTART = "Restart ", "Wait for the restart of "


class CommandFailedError(Exception):
    """A block has failed, so the operator cannot continue."""


class Follower:
    """Performs the steps of a runbook, and collects the broken promises in ``problems``.

    If ``is_broken`` is true, the cluster starts with a fault, and needs quorum only at the end.
    """

    def __init__(self, site: Site, runbook: dict[str, Any], *, is_broken: bool) -> None:
        self.problems: list[str] = []
        self.is_broken = is_broken
        self._site = site
        self.steps = [step for step in runbook["steps"] if not step["is_final_restart"]]
        self._save = runbook["save"]
        self._was_stopped = False
        site.incidents.clear()

    def report(self, kind: str, text: str) -> None:
        self.problems.append(f"{kind}: {text}")
        system.log(f"PROBLEM {self.problems[-1]}")

    def follow_step(self, step: Step) -> None:
        """Enter the commands of a step, and require that its checks pass after the waiting time."""
        title = f"step {step['number']} ({step['step']})"
        system.log(f"=== {title}")
        self._perform(title, step["commands"], step["wait_s"], set(step["without_quorum"]))
        for failure in self.failed_checks(step):
            self.report("check fails", f"{title}: {failure}")
        self._report_incidents(title)

    def roll_out(self) -> None:
        for step in self.steps:
            # A restart may be over at any time, so its checks can pass before its commands.
            is_restart = step["step"].startswith("power ")
            if step["commands"] and not is_restart and next(self.failed_checks(step), None) is None:
                self.report("check passes too early", f"step {step['number']} ({step['step']})")
            self.follow_step(step)
        self.enter("save", self._save)
        for name, switch in self._site.switches.items():
            if switch.interpreter.saved != switch.interpreter.running():
                self.report("not saved", name)

    def undo(self) -> None:
        for index, step in reversed(list(enumerate(self.steps))):
            title = f"undo of step {step['number']} ({step['step']})"
            system.log(f"=== {title}")
            # The undo leads to the state after the previous step, which has its own promise.
            announced = {
                node
                for known in self.steps[max(index - 1, 0) : index + 1]
                for node in known["without_quorum"]
            }
            self._perform(title, step["undo"], step["wait_s"], announced)
            if self.is_broken:
                self._site.incidents.clear()  # the undo of a repair brings the fault back
            self._report_incidents(title)

    def _perform(self, title: str, blocks: list[Block], wait_s: float, announced: set[str]) -> None:
        """Enter the blocks and wait. Only the ``announced`` nodes may be without quorum in the meantime."""
        since_s = time.monotonic()
        self._was_stopped = False
        self.enter(title, blocks)
        time.sleep(wait_s)
        if self.is_broken:
            return
        rebooted = {node.name for node in self._site.nodes if node.rebooted_s >= since_s}
        for node in self._site.nodes:
            if node.name in announced or node.name in rebooted:
                continue
            # The nodes that a full stop reaches last cannot keep quorum.
            if not self._was_stopped and any(lost_s >= since_s for lost_s in node.quorum_losses):
                self.report("quorum lost", f"{title}: {node.name}")
            elif node.services.is_active("corosync") and not node.is_quorate:
                self.report("no quorum", f"{title}: {node.name}")

    def enter(self, title: str, blocks: list[Block]) -> None:
        for block in blocks:
            if _shows_switch_state(block):
                continue
            if block["kind"] == "manual":
                self._act_by_hand(title, block)
                continue
            for device in block["devices"]:
                if device not in self._site.hosts | self._site.switches:
                    raise CommandFailedError(f'{title}: the site has no device "{device}"')
                result = self._site.paste(device, "\n".join(block["lines"]))
                if result.status:
                    raise CommandFailedError(f"{title}: on {device}: {result.output[-1500:]}")
                self._was_stopped |= not any(node.services.is_active("corosync") for node in self._site.nodes)
                time.sleep(_PAUSE_S)

    def _act_by_hand(self, title: str, block: Block) -> None:
        """Restart a switch, or wait for the restart of a device. The lab has no other manual action."""
        text = " ".join(block["lines"])
        for name in block["devices"]:
            if name in self._site.switches and text.startswith((_RESTART, _AWAIT_RESTART)):
                self._site.switches[name].bridge.set_power(is_on=text.startswith(_AWAIT_RESTART))
            elif name in self._site.hosts and text.startswith(_AWAIT_RESTART):
                system.wait_until(lambda host=self._site.hosts[name]: not host.is_rebooting, _BOOT_S)
            else:
                raise CommandFailedError(f"{title}: the block is not a command: {text}")

    def failed_checks(
        self, step: Step, kinds: Collection[str] = ("shell", "switch"), prelude: str = ""
    ) -> Iterator[str]:
        """Run the checks of some kinds after the lines in ``prelude``, and describe each failure."""
        for block in step["check_commands"]:
            if block["kind"] not in kinds or _shows_switch_state(block):
                continue
            for device in block["devices"]:
                result = self._site.paste(device, prelude + "\n".join(block["lines"]))
                shown = _as_read(result.output.splitlines())
                missing = [line for line in _as_read(block["expected"]) if line not in shown]
                present = [line for line in _as_read(block["unexpected"]) if line in shown]
                if result.status or missing or present:
                    yield f"on {device}: missing {missing}, unexpected {present}: {result.output[-800:]}"

    def _report_incidents(self, title: str) -> None:
        for kind, incidents in (("fenced", self._site.incidents), ("unknown usage", programs.unknown_usages)):
            while incidents:
                self.report(kind, f"{title}: {incidents.pop(0)}")


def _shows_switch_state(block: Step) -> bool:
    """Return whether a block prints operational state, which the stand-ins for the switches do not have."""
    pattern = r"show (?!running-config|configuration|ip access-lists)|/interface .*(?: once|mdb print)$"
    return block["kind"] == "switch" and re.match(pattern, block["lines"][0]) is not None


def _as_read(lines: list[str]) -> list[str]:
    """Drop what the notes tell the operator to ignore: sequence numbers, and the layout of lists."""
    normalised = []
    for line in lines:
        text = re.sub(r"^\d+ (?=permit|deny)", "", " ".join(line.split()))
        if found := re.fullmatch(r"(switchport trunk allowed vlan) ([\d,-]+)", text):
            text = f"{found[1]} {format_vlans(parse_vlans(found[2]))}"
        normalised.append(
            re.sub(r"(?<=tagged=)\S+", lambda names: ",".join(sorted(names[0].split(","))), text)
        )
    return normalised


def start_site(case_folder: str, name: str, stack: str) -> Site:
    """Start the site "old" or "new" of a case, with the adapters that either of them mentions."""
    folder = Path(case_folder)
    site = Site(folder / name, stack, [folder / "old", folder / "new"])
    system.wait_until(site.is_whole, _FORMATION_S)
    time.sleep(_PAUSE_S * 3)  # the quorum device and the HA services follow the membership
    return site


def record_new(case_folder: str, stack: str) -> dict[str, Any]:
    """Return the state and the symptoms of the real tools when they start on NEW."""
    site = start_site(case_folder, "new", stack)
    symptoms = state.find_symptoms(site)
    site.save_logs()
    return {"state": state.record(site), "symptoms": symptoms}


def follow_rollout(
    case_folder: str, stack: str, runbook: dict[str, Any], new_state: state.State, is_repair: bool
) -> list[str]:
    """Follow a runbook from OLD to NEW and back, and return its problems."""
    site = start_site(case_folder, "old", stack)
    symptoms = state.find_symptoms(site)
    follower = Follower(site, runbook, is_broken=is_repair)
    if bool(symptoms) != is_repair:
        follower.report("invalid case", f"the symptoms of OLD are {symptoms}")
    old_state = state.record(site, with_membership=not is_repair)
    try:
        follower.roll_out()
        for symptom in state.find_symptoms(site):
            follower.report("unhealthy", symptom)
        for difference in state.differences(new_state, state.record(site)):
            follower.report("differs from NEW", difference)
        follower.undo()
        for difference in state.differences(old_state, state.record(site, with_membership=not is_repair)):
            follower.report("differs from OLD", difference)
    except CommandFailedError as error:
        follower.report("command fails", str(error))
    site.save_logs()
    return follower.problems
