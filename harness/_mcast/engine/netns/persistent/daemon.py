"""Handle user commands in a persistent lab.

Each change that the user requests is added to the scenario's timeline as a step. The plan is then rebuilt
from the scenario, and the resulting actions are executed immediately or when they are due. The network itself
is never rebuilt. ``Lab`` executes the actions, as it does in a run.
"""

import math
import os
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, replace

from _mcast.engine.common.base import PersistentLabSettings
from _mcast.engine.control import addresses
from _mcast.engine.control.image_process import ImageProcess
from _mcast.engine.control.messages import Message
from _mcast.name_matching import format_names, resolve_name
from _mcast.plan.live_steps import StepError
from _mcast.plan.types.model import Action, ActionKind, Plan
from ..lab_part import LabContext, LabPart
from ..linux.namespaces import inside
from ..network.devices import Devices
from ..sandbox.node_power import NodePower
from .control_connections import Answer, ControlServer
from .live_limits import check_live_plan
from .live_timeline import LiveTimeline
from .live_traffic import LiveTraffic


class LabDaemon(LabPart):
    """Serves user requests for a running lab."""

    def __init__(
        self,
        lab: LabContext,
        keep: PersistentLabSettings,
        devices: Devices,
        *,
        power: NodePower,
        on_entry: Callable[[str], None],
        allow_host_control: bool = False,
    ) -> None:
        super().__init__(lab)
        self._allow_host_control = allow_host_control
        self._keep = keep
        self._built = lab.plan
        self._devices = devices
        self._began_s = time.monotonic()
        self._scenario = keep.scenario
        self._on_end: Callable[[], None] | None = None
        self._delays_hint = "start the lab with: mcast up --delays FILE"
        self._on_entry = on_entry
        self._sandboxes = power.sandboxes
        self._power = power
        self._entered: set[str] = set()
        self._user = os.open("/proc/self/ns/user", os.O_RDONLY | os.O_CLOEXEC)
        self._visitors = ControlServer(
            lab.loop,
            {
                "about": self._status,
                "enter": self._enter,
                "look": self._capture_point,
                "change": self._change,
                "steps": self._steps,
                "traffic": self._control_streams,
                "end": self._end,
            },
        )

    def open(self, timeline: LiveTimeline, streams: LiveTraffic) -> None:
        """Start accepting control connections, and schedule the scenario's remaining timeline actions."""
        self._timeline, self._streams = timeline, streams
        now_s = self._clock.now()
        if not self._scenario.at_rest:
            self._timeline.executed = sum(action.at_s <= now_s for action in self._plan.actions)
        self._timeline.follow(self._plan, now_s)
        self._visitors.listen(self._keep.address)

    def take_over(
        self, plan: Plan, timeline: LiveTimeline, streams: LiveTraffic, on_end: Callable[[], None]
    ) -> None:
        """Like ``open``, but continue the timeline and the streams of a test, so that no step runs twice."""
        self._plan, self._timeline, self._streams = plan, timeline, streams
        self._on_end = on_end
        self._delays_hint = "open the lab with delays=True"
        self._visitors.listen(self._keep.address)

    def follow(self, action: Action) -> None:
        """Note an action that has been executed."""
        if action.kind is ActionKind.BOOT:
            self._entered.discard(action.target)  # the new network namespace has no control socket

    def close(self) -> None:
        """Stop accepting requests."""
        self._visitors.close()
        os.close(self._user)

    # --- status requests ----------------------------------------------------------------------------------

    def _status(self, request: Message) -> Answer:
        del request
        response = {
            "name": self._keep.name,
            "scenario": self._built.name,
            "file": str(self._built.file.absolute()),
            "process": os.getpid(),
            "real_s": round(time.monotonic() - self._began_s, 3),
            "at_s": self._clock.now(),
            "speed": self._clock.speed,
            "nodes": [host.name for host in self._built.nodes if not host.node],
            "routers": [host.name for host in self._built.routers if not host.node],
            "switches": list(dict.fromkeys(switch.chassis for switch in self._built.switches)),
        }
        return response, ()

    def _steps(self, request: Message) -> Answer:
        del request
        return {"timeline": self._scenario.text()}, ()

    # --- namespace access ---------------------------------------------------------------------------------

    def _enter(self, request: Message) -> Answer:
        """Return the namespaces of a device's sandbox."""
        device, network = self._resolve_device(request["device"])
        if obstacle := self._power.describe_obstacle(device):
            raise StepError(obstacle)
        self._on_entry(device)
        kinds = {"user": self._user, **self._sandboxes.enter(device, network)}
        if device not in self._entered:
            self._entered.add(device)
            with inside(network), suppress(addresses.NameTakenError):
                self._visitors.listen(addresses.bind(self._keep.name))
        response = {"device": device, "kinds": list(kinds), "allow_host_control": self._allow_host_control}
        if (image := self._sandboxes.image_of(device)) is not None:
            response["image"] = asdict(ImageProcess.for_node(image, device))
        return response, tuple(kinds.values())

    def _capture_point(self, request: Message) -> Answer:
        """Return the namespaces and the port name that a client needs for a packet capture.

        A capture does not need to enter all the namespaces of the device's sandbox.
        """
        name, _, port = request["place"].partition(":")
        device, network = self._resolve_device(name)
        ports = self._devices.ports_of(device)
        if not port and len(ports) > 1:
            raise StepError(
                f"{device} has several ports; specify one of: "
                f"{format_names(f'{device}:{other}' for other in ports)}"
            )
        port = resolve_name(port, ports, f"port of {device}") if port else ports[0]
        kinds = {"user": self._user, "pid": self._sandboxes.process_namespace, "net": network}
        return {"device": device, "port": port, "kinds": list(kinds)}, tuple(kinds.values())

    def _resolve_device(self, word: str) -> tuple[str, int]:
        """Resolve a device name and return it with its network namespace. Raises UnknownNameError."""
        doors = self._devices.namespaces()
        device = resolve_name(word, doors, "node or switch")
        return device, doors[device]

    # --- changes ------------------------------------------------------------------------------------------

    def _change(self, request: Message) -> Answer:
        """Handle a request to execute timeline steps at the current time.

        The response lists the actions that were executed, the actions that are pending, and any warnings.
        """
        now_s = math.ceil(self._clock.now() * 1000) / 1000  # the precision used in the timeline
        scenario = self._scenario.with_steps(request["steps"], now_s, self._plan)
        plan = replace(scenario.plan(), speed=self._built.speed, seed=self._built.seed)
        check_live_plan(self._built, plan, self._delays_hint)
        self._scenario, self._plan = scenario, plan
        done = self._timeline.follow(plan, now_s)
        own = {step.where.file for step in scenario.steps[-len(request["steps"]) :]}
        return {
            "done": [action.text for action in done],
            "later": [
                {"text": action.text, "in_s": round(action.at_s - now_s, 3)}
                for action in plan.actions[self._timeline.executed :]
            ],
            "warnings": [warning.message for warning in plan.warnings if warning.file in own],
        }, ()

    def _control_streams(self, request: Message) -> Answer:
        """Handle a request to start or stop the named streams, or all streams if the request names none.

        The response contains the state and the recent deliveries of the streams.
        """
        acts: dict[str, Callable[[list[str]], None]] = {
            "start": self._streams.start,
            "stop": self._streams.stop,
        }
        names = [resolve_name(word, self._streams.names, "stream") for word in request.get("streams", ())]
        if (act := acts.get(request.get("act", ""))) is not None:
            act(names or list(self._streams.names))
        states = self._streams.stream_states()
        return {"streams": [state for state in states if not names or state["name"] in names]}, ()

    def _end(self, request: Message) -> Answer:
        """Shut down the lab, as Ctrl-C does, or let the owner of a test's lab do that."""
        del request
        if self._on_end is None:
            raise KeyboardInterrupt
        self._on_end()
        return {}, ()
