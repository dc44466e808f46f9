"""The devices with which software in a lab resets a node: a power switch and a watchdog."""
