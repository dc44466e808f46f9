"""Rehearse a rollout in a replica of the site, and write its runbook."""
