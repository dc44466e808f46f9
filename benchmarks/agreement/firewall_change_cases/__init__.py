"""The rule sets, packets and namespaces of ``benchmarks/agreement/firewall_changes.py``.

These modules import nothing from the harness, so they cannot share a misreading with its parsers.
"""
