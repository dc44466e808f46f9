"""The steps of a rollout, their effect on a site, and the search for a safe order."""
