"""The incident timeline, which merges the logs of a cluster's nodes.

The logs have these limits:

- They rarely show which direction of a kronosnet link failed.
- Lines without a readable date are evaluated in their order, but do not appear in the timeline.
- Pacemaker 2.0 and earlier log "Quorum lost" when they start. Only corosync's log shows that this is
  harmless.
- With corosync 1.4, only a node's own log shows a clean shutdown, and repeated formations of the same ring
  are not counted.
- An unknown message of the kernel or keepalived is a warning only if it comes from a network driver or a
  bond, or contains a word such as "error".
"""
