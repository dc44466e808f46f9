"""The subcommands of ``mcast`` that work on the files and nodes of a site."""
