"""Tasks that combine several stages, such as searching for a fix or checking a rollout."""
