"""``mcast collect``: gather a node's network and cluster state into an archive.

Only ``agent`` runs on the node. It reads files and runs commands on request, either in this process or at the
other end of an SSH connection. All other modules run on the machine where the user typed the command: they
decide what to request, remove secrets from the replies and write the archive.
"""
