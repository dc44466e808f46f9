# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Patches that the User Mode Linux kernel needs in order to run on some processors."""

from .patching import SourcePatch

CHANGES = (
    # Linux 6.1 and 6.12 save 2,696 bytes of a program's registers. Processors with AMX have more, and the
    # host kernel only accepts the complete set (xstateregs_set). No lab program uses the extra registers.
    SourcePatch(
        file="arch/x86/um/os-Linux/registers.c",
        old=r"^\t\tiov.iov_len = FP_SIZE \* sizeof\(unsigned long\);\n(?=\t\tif \(ptrace\(PTRACE_SETREGSET)",
        new=r"""\g<0>		{
			static unsigned long all[4096];

			iov.iov_base = __builtin_memcpy(all, fp_regs, iov.iov_len);
			iov.iov_len = sizeof(all);
		}
""",
        only_some=True,
    ),
    # Linux 7.3 maps the wrong pages if it sets several page table entries at once, which corrupts its memory.
    SourcePatch(
        file="arch/um/include/asm/pgtable.h",
        old=r"\(nr << PFN_PTE_SHIFT\)",
        new="(1UL << PFN_PTE_SHIFT)",
        only_some=True,
    ),
)
