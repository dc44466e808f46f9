"""A switch whose command line controls a Linux bridge."""

import time
from pathlib import Path

from benchmarks.agreement.runbook_lab.switches.bridge import Bridge
from benchmarks.agreement.runbook_lab.switches.cisco import Cisco
from benchmarks.agreement.runbook_lab.switches.junos import Junos
from benchmarks.agreement.runbook_lab.switches.model import CommandError, Interpreter
from benchmarks.agreement.runbook_lab.switches.routeros import RouterOs
from benchmarks.agreement.runbook_lab.system import Result

_LINE_S = 0.2
"""The time that a switch takes for a pasted line. Each intermediate state lasts this long."""


def load(path: Path) -> Interpreter:
    """Return the interpreter for a configuration file."""
    text = path.read_text()
    if path.suffix == ".rsc":
        return RouterOs(text)
    if text.startswith("set "):
        return Junos(text)
    if "EOS-" in text:
        return Cisco("eos", text)
    return Cisco("nxos" if "Bios:version" in text else "ios", text)


class Switch:
    def __init__(self, path: Path) -> None:
        self.name = path.stem
        self.interpreter = load(path)
        self.bridge = Bridge(self.name)

    def paste(self, text: str) -> Result:
        """Enter the lines in a new session. As on a real switch, a rejected line does not stop the paste."""
        status, output = 0, []
        for line in text.splitlines():
            try:
                output.append(self.interpreter.enter(line))
            except CommandError as error:
                status = 1
                output.append(f"% {error}: {line}")
            self.bridge.apply(self.interpreter.settings())
            time.sleep(_LINE_S)
        try:
            self.interpreter.end_session()
        except CommandError as error:
            status = 1
            output.append(f"% {error}")
        return Result(status, "\n".join(filter(None, output)))
