"""One parser for each listing of iproute2, which returns equal records for its text and its JSON output."""
