"""Tasks that only run scenarios: the lab fixture, shards, what-if analysis and measurements of switches."""
