"""The notation for lists of seeds on command lines and in environment variables."""


def parse_seeds(text: str) -> list[int]:
    """Parse seeds and inclusive ranges, such as ``0-9,42``, and remove duplicates.

    Raises ValueError if the text contains anything else.
    """
    seeds: list[int] = []
    for part in text.split(","):
        first, _, last = part.partition("-")
        seeds += range(int(first), int(last or first) + 1)
    return list(dict.fromkeys(seeds))
