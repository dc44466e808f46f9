"""Vendor profiles, which describe the default behaviour of each switch platform and how well it is verified.

Each platform has a data file in this package, which :func:`load` reads. A file specifies the values that were
looked up in a source or recalled without verification, and inherits all other values from another profile,
usually ``rfc``. This package depends on the settings of ``SnoopingConfig``, but not on scenarios or labs. Do
not subclass a profile. If the existing settings cannot describe a platform, add a setting.
"""

from .kernels import renamed
from .model import DataPlane, PlatformQuirks, Profile
lazy from .loader import SUFFIX, is_file, load, names, read_profile

__all__ = [
    "SUFFIX",
    "DataPlane",
    "PlatformQuirks",
    "Profile",
    "is_file",
    "load",
    "names",
    "read_profile",
    "renamed",
]
