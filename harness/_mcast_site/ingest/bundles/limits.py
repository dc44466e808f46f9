"""The limits on input bundles, and the error for input that cannot be read."""

from _mcast.errors import ExitCode, HarnessError

MAX_CONFIGURATION_BYTES = 16_000_000
"""The maximum size of a configuration file. A chassis with a thousand ports needs a few megabytes."""
MAX_FILE_BYTES = 1_000_000_000
"""The maximum size of a file that is read, after decompression."""
MAX_UNPACKED_BYTES = 8_000_000_000
"""The maximum total size of the files in all archives, including the files that are skipped."""
MAX_MEMORY_BYTES = 250_000_000
"""The maximum amount of memory for the files that are read from archives and pipes."""
MAX_FILES = 10_000
"""The maximum number of files that are read, apart from those in copies of /etc."""
MAX_ENTRIES = 500_000
"""The maximum number of entries in all folders and archives. A sosreport copies much of /proc and /sys."""
MAX_NESTING = 3
"""The maximum nesting depth of archives."""


class InputFileError(HarnessError):
    """Raised when an input file or folder is unreadable, too large, or of the wrong kind."""

    exit_code = ExitCode.BAD_INPUT


class LimitError(InputFileError):
    """Raised when the input exceeds a limit."""


class EncodingError(InputFileError):
    """Raised for text in an unsupported encoding. Skipping such a file could change the verdict."""


def format_size(size: int) -> str:
    """Format a limit in megabytes or gigabytes."""
    return f"{size // 10**9} GB" if size >= 10**9 else f"{size // 10**6} MB"
