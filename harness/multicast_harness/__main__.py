"""Entry point for ``python -m multicast_harness``, which is equivalent to the ``mcast`` command."""

from _mcast.cli import main

if __name__ == "__main__":
    main()
