"""Make the trigger of a case happen in its lab."""

from collections.abc import Callable, Sequence

from benchmarks.accuracy.diagnosis_cases.lab import AGENT, shell
from benchmarks.accuracy.diagnosis_cases.sites import Port
from benchmarks.accuracy.incident_cases import cases
from benchmarks.accuracy.incident_cases.lab import IncidentLab

_Undo = Callable[[], None]
_ENDED_BY_RESET = (cases.NETWORK, cases.ADDRESS, cases.PAUSE, cases.BULK)
# A slow link needs few frames to fill its queue. The transfer sends 2.5 times as much as the link carries.
_SHAPER, _QUEUE_LENGTH, _FRAMES_PER_S = "tbf rate 512kbit burst 4k limit 1m", 200, 105


def _drop_carriers(lab: IncidentLab, ports: Sequence[Port], cause: str) -> _Undo:
    for port in ports:
        lab.drop_carrier(port, cause)

    def undo() -> None:
        for port in ports:
            lab.restore_carrier(port, cause)

    return undo


def _unplug_cable(lab: IncidentLab) -> _Undo:
    return _drop_carriers(lab, [lab.case.card.port], "cable")


def _restart_switch(lab: IncidentLab) -> _Undo:
    ports = [port for port in lab.site.switches[0].ports if port.carrier]
    ports += [far for near, far in lab.site.trunks if near in ports]
    return _drop_carriers(lab, ports, "switch")


def _restart_network(lab: IncidentLab) -> _Undo:
    victim = lab.case.victim
    for card in victim.cards:
        lab.remove_address(victim, card)
    # NetworkManager leaves the link of a deactivated device up.
    ports = [] if lab.case.manager == cases.NETWORK_MANAGER else [card.port for card in victim.cards]
    restore_carriers = _drop_carriers(lab, ports, "manager")

    def undo() -> None:
        restore_carriers()
        for card in victim.cards:
            lab.restore_address(victim, card)

    return undo


def _remove_address(lab: IncidentLab) -> _Undo:
    lab.remove_address(lab.case.victim, lab.case.card)
    return lambda: lab.restore_address(lab.case.victim, lab.case.card)


def _pause(lab: IncidentLab) -> _Undo:
    machine = lab.machines[lab.case.victim.name]
    machine.signal("STOP")

    def undo() -> None:
        if machine.host.name not in lab.stopped:
            machine.signal("CONT")

    return undo


def _crash(lab: IncidentLab) -> _Undo:
    lab.reset(lab.case.victim, "crash")
    return lambda: None


def _saturate_link(lab: IncidentLab) -> _Undo:
    """Fill the victim's transmit queue. The shaper represents the link's speed, and is removed afterwards."""
    card, machine = lab.case.card, lab.machines[lab.case.victim.name]
    device = f"dev {card.name}"
    # pfifo_fast serves the transfer last, because its socket has the priority of bulk traffic.
    queue = "pfifo_fast" if lab.case.prioritises_cluster else f"pfifo limit {_QUEUE_LENGTH}"
    machine.run(f"""
        ip link set {device} txqueuelen {_QUEUE_LENGTH}
        tc qdisc add {device} root handle 1: {_SHAPER}
        tc qdisc add {device} parent 1:1 {queue}""")
    # Frames for the address of the switch port end at the switch.
    destination = shell(f"ip -brief link show {card.port.device}").split()[2]
    machine.spawn(
        f"echo $$ >/run/transfer.pid; exec {AGENT} send_frames {card.name} {destination} {_FRAMES_PER_S}"
    )

    def undo() -> None:
        machine.run("kill $(cat /run/transfer.pid)")
        machine.run(f"tc qdisc del {device} root; ip link set {device} txqueuelen 1000")

    return undo


def _drop_silently(lab: IncidentLab) -> _Undo:
    """Make the victim's switch drop all of its frames. A link on another switch is not affected."""
    ports = [card.port for card in lab.case.victim.cards if card.port.switch == lab.case.card.port.switch]
    for port in ports:
        lab.set_silent(port, is_silent=True)

    def undo() -> None:
        for port in ports:
            lab.set_silent(port, is_silent=False)

    return undo


_TRIGGERS: dict[str, Callable[[IncidentLab], _Undo]] = {
    cases.FLAP: _unplug_cable,
    cases.CARRIER: _unplug_cable,
    cases.SWITCH: _restart_switch,
    cases.NETWORK: _restart_network,
    cases.ADDRESS: _remove_address,
    cases.PAUSE: _pause,
    cases.CRASH: _crash,
    cases.BULK: _saturate_link,
    cases.UNEXPLAINED: _drop_silently,
}


def fire(lab: IncidentLab) -> None:
    """Start the trigger, and queue its end. A trigger inside the victim also ends if the victim is reset."""
    case = lab.case
    lab.record("trigger-start", case.victim.name)
    pending = [_TRIGGERS[case.kind](lab)]

    def end() -> None:
        if pending:
            pending.pop()()
            lab.record("trigger-end", case.victim.name)

    lab.schedule(case.duration_s, end)
    if case.kind in _ENDED_BY_RESET:
        lab.on_reset[case.victim.name] = end
