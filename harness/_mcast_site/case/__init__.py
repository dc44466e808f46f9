"""Diagnose a support case from bundles, pasted output and configurations.

``inputs`` parses the files and ``reading`` applies the diagnosis rules; ``mcast read`` stops there.
``mcast diagnose`` continues in ``run``: it compares the observed ``symptom`` with a ``simulation`` of the
imported network, searches for a fix, and assembles the report.
"""
