"""Audit a cluster by predicting the effect of every single failure in its network.

``reduction`` reduces a scenario to its network and one cluster. Each failure of one of its components becomes
a scenario, and the scenarios are simulated as a batch. ``impact`` measures the damage in each prediction,
``remedies`` proposes changes that prevent it, and ``coverage`` decides whether a harmless result can be
trusted. ``run.audit`` combines these steps and returns a ``model.AuditResult``.
"""
