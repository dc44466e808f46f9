# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Build and cache User Mode Linux kernels, which run as ordinary processes.

The patches, the configuration and the build scripts in this package are part of the source of these kernels.
You may therefore also use them under the terms of the GNU General Public License, version 2.
"""
