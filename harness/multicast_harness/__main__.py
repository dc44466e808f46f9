"""Entry point for ``python -m multicast_harness``, which is equivalent to the ``mcast`` command."""

from multicast_harness._internal.cli import main

if __name__ == "__main__":
    main()
