# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Build and cache User Mode Linux kernels, which run as ordinary processes.

The patches, the configuration and the build scripts in this package are part of the source of these kernels.
You may therefore also use them under the terms of the GNU General Public License, version 2.

Unmodified User Mode Linux is slow and not deterministic, so the ``*_patches`` modules change its source. They
leave the IGMP, MLD, snooping and filtering rules alone. The kernel is not a sandbox, because its processes
have the user's privileges. After editing a patch:

1. Increment ``cache.MARK``, which a test enforces.
2. Update the date in ``building.CHANGE_NOTICE``.
3. Run the benchmark ``same_records``.

Linux 6.1 is recommended, because Linux 7.3 is hardly faster and the patches are tested only in part on other
versions:

- The patches for ownership, the address space, socket buffers, shared folders and memory have run only on
  6.1. All but the first compile on 6.12.
- On 6.12, the polling rule is untested, and the snapshot and the cycle counter were tested only without
  networking. On 7.2, all three are untested.
- The patch for processors with AMX is untested on such processors.
"""
