# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Kernel patches that speed up guest programs without changing the network stack.

A program in User Mode Linux is a host process that the guest kernel traces. Each system call stops the
process once, and each page fault stops it three or four times. These stops account for most of a lab's run
time.
"""

from .determinism_patches import LOOK_NS
from .patching import SourcePatch

_CLOCK = "struct shown_clock { unsigned long long now[8], looks; };"
"""The C definition of the clock data that the patched kernel stores at the end of the vDSO page.

The structure holds the value of each clock and the number of clock reads since the last system call.
"""
_VDSO = "arch/x86/um/vdso/um_vdso.c"
_TRACER = "arch/um/os-Linux/skas/process.c"

CHANGES = (
    # Virtual time does not advance while a program runs, so the vDSO can return it without a system call. The
    # time for these reads is charged at the next system call. A program that only reads the clock still makes
    # an occasional system call.
    SourcePatch(
        file=_VDSO,
        old=r"^int __vdso_clock_gettime\(.*\)\n\{\n\tlong ret;$",
        new=rf"""{_CLOCK}

/* Return the time in nanoseconds, or 0 if a system call is needed. */
static __always_inline unsigned long long look_at(clockid_t clock)
{{
	struct shown_clock *shown;
	unsigned long here;

	asm("lea 0(%%rip), %0" : "=r" (here));
	shown = (struct shown_clock *)((here | 4095) + 1) - 1;
	if ((unsigned int)clock >= 8 || !shown->now[clock] || shown->looks >= 250)
		return 0;
	shown->looks++;
	return shown->now[clock] + (clock == CLOCK_REALTIME_COARSE ? 0 : shown->looks * {LOOK_NS});
}}

\g<0>
	unsigned long long now = look_at(clock);

	if (now) {{
		ts->tv_sec = now / NSEC_PER_SEC;
		ts->tv_nsec = now % NSEC_PER_SEC;
		return 0;
	}}""",
    ),
    SourcePatch(
        file=_VDSO,
        old=r"^int __vdso_gettimeofday\(.*\)\n\{\n\tlong ret;$",
        new=r"""\g<0>
	unsigned long long now = tv && !tz ? look_at(CLOCK_REALTIME) : 0;

	if (now) {
		tv->tv_sec = now / NSEC_PER_SEC;
		tv->tv_usec = now % NSEC_PER_SEC / NSEC_PER_USEC;
		return 0;
	}""",
        only_some=True,
    ),
    SourcePatch(
        file="arch/x86/um/vdso/vma.c",
        old=r"^static int __init init_vdso\(void\)$",
        new=rf"""#include <linux/delay.h>
#include <linux/time-internal.h>
#include <kern_util.h>

{_CLOCK}
static struct shown_clock *shown;

void show_clock(void)
{{
	if (shown && time_travel_mode == TT_MODE_INFCPU) {{
		shown->now[CLOCK_REALTIME] = ktime_get_real_ns();
		shown->now[CLOCK_REALTIME_COARSE] = ktime_get_coarse_real_ns();
		shown->now[CLOCK_MONOTONIC] = ktime_get_ns();
	}}
}}

void pass_time_of_looks(void)
{{
	if (shown && shown->looks) {{
		ndelay(shown->looks * {LOOK_NS});
		shown->looks = 0;
	}}
}}

\g<0>""",
    ),
    SourcePatch(
        file="arch/x86/um/vdso/vma.c",
        old=r"^\tcopy_page\(page_address\(um_vdso\), vdso_start\);$",
        new=r"""\g<0>
	BUG_ON(vdso_end - vdso_start > PAGE_SIZE - sizeof(*shown));
	shown = page_address(um_vdso) + PAGE_SIZE - sizeof(*shown);
	memset(shown, 0, sizeof(*shown));""",
    ),
    SourcePatch(
        file="arch/x86/um/vdso/vma.c", old=r"VM_READ\|VM_EXEC\|", new=r"\g<0>VM_WRITE|VM_SHARED|VM_MAYSHARE|"
    ),
    SourcePatch(
        file="arch/um/include/shared/kern_util.h",
        old=r"^.*void interrupt_end\(void\);$",
        new=r"\g<0>\nvoid show_clock(void);\nvoid pass_time_of_looks(void);",
    ),
    SourcePatch(
        file="arch/um/kernel/process.c",
        old=r"^(void interrupt_end\(void\)\n(?:.*\n)*?)\}",
        new=r"\1\tshow_clock();\n}",
    ),
    SourcePatch(
        file="arch/um/kernel/skas/syscall.c",
        old=r"^\tif \(syscall_trace_enter\(regs\)\)$",
        new=r"\tpass_time_of_looks();\n\g<0>",
    ),
    # On a page fault, also fault in the surrounding pages and map them all in one stop. Writable pages are
    # copied immediately, because Python writes to every object that it reads. A shared file on the host is
    # exempt, because it would count as modified.
    SourcePatch(
        file="arch/um/kernel/trap.c",
        old=r"^int handle_page_fault\(",
        new=r"""struct task_struct *faulting_around;

static void fault_around(struct vm_area_struct *vma, unsigned long address)
{
	const unsigned long size = 32 * PAGE_SIZE;
	unsigned long start = max(vma->vm_start, ALIGN_DOWN(address, size));
	unsigned long end = min(vma->vm_end, ALIGN_DOWN(address, size) + size);
	unsigned int flags = vma->vm_flags & VM_WRITE ? FAULT_FLAG_WRITE : 0;
	bool has_threads = atomic_read(&vma->vm_mm->mm_users) > 1;
	bool may_copy = is_cow_mapping(vma->vm_flags) && (vma->vm_flags & VM_WRITE);
	bool is_shared_file = (vma->vm_flags & VM_SHARED) && !vma_is_shmem(vma);

	faulting_around = current;
	for (address = start; address < end && !is_shared_file; address += PAGE_SIZE) {
		pte_t *entry = virt_to_pte(vma->vm_mm, address);

		/* Until the flush, another thread could use the old copy of a page that is replaced here. */
		if (has_threads && may_copy && entry && pte_present(*entry) && !pte_write(*entry))
			continue;
		if (handle_mm_fault(vma, address, flags, NULL) & VM_FAULT_ERROR)
			break;
	}
	faulting_around = NULL;
	flush_tlb_range(vma, start, end);
}

/* Resolve a fault whose kind of access is unknown. A wrong guess causes a second fault, or fails. */
int guess_page_fault(unsigned long address, unsigned long ip, int is_mapped)
{
	static unsigned long last_address, last_ip, repeats;
	int code;

	repeats = address == last_address && ip == last_ip ? repeats + 1 : 0;
	last_address = address;
	last_ip = ip;
	return repeats < 2 && !handle_page_fault(address, ip, is_mapped, 1, &code);
}

\g<0>""",
    ),
    # Linux 7.3 has no is_cow_mapping(), so test the flags directly. In Linux 6.1, the fault handlers have no
    # parameter "mc", so the pattern does not match.
    SourcePatch(
        file="arch/um/kernel/trap.c",
        old=r"is_cow_mapping\(vma->vm_flags\)(?=[\s\S]*void \*mc\))",
        new="(vma->vm_flags & (VM_SHARED | VM_MAYWRITE)) == VM_MAYWRITE",
        only_some=True,
    ),
    SourcePatch(
        file="arch/um/kernel/trap.c",
        old=r"^\tdo \{\n\t\tvm_fault_t fault;$",
        new=r"\tfault_around(vma, address);\n\g<0>",
    ),
    SourcePatch(
        file="arch/um/kernel/tlb.c",
        old=r"^(void flush_tlb_page\((?:.*\n)*?)(\taddress &= PAGE_MASK;)$",
        new=r"""extern struct task_struct *faulting_around;

\1	if (current == faulting_around)
		return;
\2""",
        only_some=True,  # Linux 6.12 already batches mapping updates
    ),
    # The kernel runs a signal handler in the program to learn whether a fault was a read or a write. Guess
    # that instead, and use the handler only if the guess fails.
    SourcePatch(
        file=_TRACER,
        old=r"^(void userspace\((?:.*\n)*?)(\t\t\t\tif \(PTRACE_FULL_FAULTINFO\) \{)$",
        new=r"""int guess_page_fault(unsigned long address, unsigned long ip, int is_mapped);

\1				if ((si.si_code == SEGV_MAPERR || si.si_code == SEGV_ACCERR) &&
					guess_page_fault((long)si.si_addr, UPT_IP(regs), si.si_code == SEGV_ACCERR))
					break;
\2""",
        only_some=True,
    ),
    # Linux 6.1 sets a thread's TLS address with five calls of ptrace at each context switch. The address is
    # among the registers that are restored anyway, so only a new thread needs it to be stored there.
    SourcePatch(
        file="arch/x86/um/syscalls_64.c",
        old=r"^\tarch_prctl\(to, ARCH_SET_FS, .*$",
        new="",
        only_some=True,
    ),
    SourcePatch(
        file="arch/x86/um/tls_64.c",
        old=r"^\tt->thread.arch.fs = tls;$",
        new=r"\g<0>\n\tt->thread.regs.regs.gp[FS_BASE / sizeof(unsigned long)] = tls;",
        only_some=True,
    ),
    # Writing the floating-point registers is the slowest step of resuming a program. Skip it if the host
    # process still has the same values. The patterns match only Linux 6.1, where only a fork overwrites them.
    SourcePatch(
        file=_TRACER,
        old=(
            r"^(void userspace\((?:.*\n)*?\tint local_using_sysemu;\n)"
            r"((?:.*\n)*?\t\tif \()(put_fp_registers(?:.*\n)*?)(\t\tUPT_SYSCALL_NR\(regs\) = -1;"
            r"(?:.*\n)*?int copy_context_skas0(?:.*\n)*?)(\terr = put_fp_registers)"
        ),
        new=r"""static struct uml_pt_regs *last_thread[256];

static int has_registers(int pid, struct uml_pt_regs *regs, unsigned long *fetched)
{
	unsigned long difference = 0, word;

	for (word = 0; word < FP_SIZE; word++)
		difference |= fetched[word] ^ regs->fp[word];
	return !difference && last_thread[pid % 256] == regs;
}

\1	int fetched_from = 0;
\2(pid != fetched_from || !has_registers(pid, regs, aux_fp_regs)) &&
			\3		memcpy(aux_fp_regs, regs->fp, sizeof(regs->fp));
		last_thread[pid % 256] = regs;
		fetched_from = pid;
\4	last_thread[pid % 256] = NULL;
\5""",
        only_some=True,
    ),
)
