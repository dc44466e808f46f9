"""The devices with which software in a lab resets a node: a power switch and a watchdog.

Only a run reveals when a node is reset, so each reset joins the timeline as an unplanned ``crash`` step.
Planning again after each reset would be slow in virtual time. The kernel's softdog driver is not used,
because it resets the whole kernel, and a driver for each node would need another kernel patch.
"""
