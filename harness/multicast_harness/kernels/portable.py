"""Changes to a kernel's source without which it would not run on some processors."""

from multicast_harness.kernels.changes import Change

CHANGES = (
    # Linux 6.1 and 6.12 keep 2,696 bytes of a program's registers. With AMX a processor has more, and this
    # machine's kernel takes only all of them (xstateregs_set). No program of a lab uses the rest.
    Change(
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
)
