"""The incident timeline, which merges the logs of a cluster's nodes."""
