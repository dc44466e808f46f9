# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Kernel patches that save the state of the whole kernel, and return to that state before each lab.

The state of User Mode Linux consists of its variables, its memory file, the host's mappings of that file, and
its open host files. The patched kernel copies the first two, rebuilds the mappings from its page tables, and
closes the files that it has opened since. The caller must be the only guest process, and must keep the files
open that were open when it saved the state.

Writing 0 to the parameter ``snapshot`` saves the state. Writing another number restores the state, so the
first write returns again, as with ``longjmp``. The parameter then contains that number.
"""

from .patching import SourcePatch

CHANGES = (
    SourcePatch(
        file="arch/um/kernel/physmem.c",
        old=r"\Z",
        new=r"""
#include <linux/fcntl.h>
#include <linux/mman.h>
#include <linux/sched.h>
#include <linux/version.h>
#include <asm/tlbflush.h>

/* From the host's C library. The snapshot must lie outside the memory that it restores. */
extern void *mmap64(void *address, size_t length, int protection, int flags, int file, long offset);
extern int fcntl(int file, int command, ...);

static int snapshot_number;
static struct {
	char stack[THREAD_SIZE];
	jmp_buf caller, copier;
	int number;
	char *memory;
	bool was_open[4096];
	bool is_saved[];
} *snapshot;

static void copy_range(unsigned long start, unsigned long length, bool is_restore)
{
	void *live = (void *)start, *saved = snapshot->memory + (start - uml_physmem);

	memcpy(is_restore ? live : saved, is_restore ? saved : live, length);
}

static void track_files(bool is_restore)
{
	int file;

	for (file = 0; file < ARRAY_SIZE(snapshot->was_open); file++) {
		if (!is_restore)
			snapshot->was_open[file] = fcntl(file, F_GETFD) >= 0;
		else if (!snapshot->was_open[file])
			os_close_file(file);
	}
}

/* This runs on a separate stack, because it overwrites all stacks of the kernel. */
static void run_copier(void)
{
	unsigned long address;
	bool is_restore;

	for (is_restore = false;; is_restore = true) {
		track_files(is_restore);
		copy_range((unsigned long)__init_end, _end - __init_end, is_restore);
		for (address = uml_reserved; address < high_physmem; address += PAGE_SIZE) {
			struct page *page = virt_to_page((void *)address);
			bool *is_saved = &snapshot->is_saved[PFN_DOWN(address - uml_physmem)];

			if (!is_restore && PageBuddy(page))
				address += (PAGE_SIZE << page_private(page)) - PAGE_SIZE;
			else if (!is_restore)
				*is_saved = true;
			if (*is_saved)
				copy_range(address, PAGE_SIZE, is_restore);
		}
		switch_threads(&snapshot->copier, &snapshot->caller);
	}
}

static int mark_unmapped(pte_t *entry, unsigned long address, void *mm)
{
	set_pte_at(mm, address, entry, *entry);
	return 0;
}

static void rebuild_mappings(struct mm_struct *mm)
{
	__maybe_unused void *batch = NULL;

	os_unmap_memory((void *)start_vm, end_vm - start_vm);
	apply_to_existing_page_range(&init_mm, start_vm, end_vm - start_vm, mark_unmapped, &init_mm);
	flush_tlb_kernel_range(start_vm, end_vm);
#if LINUX_VERSION_CODE < KERNEL_VERSION(6, 11, 0)
	unmap(&mm->context.id, 0, TASK_SIZE, 1, &batch);
#else
	unmap(&mm->context.id, 0, TASK_SIZE);
#endif
	apply_to_existing_page_range(mm, 0, TASK_SIZE, mark_unmapped, mm);
	flush_tlb_mm(mm);
}

static int set_snapshot(const char *text, const struct kernel_param *parameter)
{
	unsigned long size = high_physmem - uml_physmem, header = PAGE_ALIGN(sizeof(*snapshot) + PFN_UP(size));
	unsigned long flags;
	jmp_buf abandoned;
	int number;

	if (!is_global_init(current) || kstrtoint(text, 10, &number) || !number != !snapshot)
		return -EINVAL;
	if (!snapshot) {
		char *area = mmap64(NULL, header + size, PROT_READ | PROT_WRITE,
					MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

		if (area == (void *)-1)
			return -ENOMEM;
		snapshot = (void *)area;
		snapshot->memory = area + header;
		new_thread(snapshot->stack, &snapshot->copier, run_copier);
	}
	local_irq_save(flags);
	snapshot->number = number;
	switch_threads(number ? &abandoned : &snapshot->caller, &snapshot->copier);
	snapshot_number = snapshot->number;
	if (snapshot_number)
		rebuild_mappings(current->mm);
	local_irq_restore(flags);
	return 0;
}
module_param_call(snapshot, set_snapshot, param_get_int, &snapshot_number, 0600);
""",
    ),
    # Linux 7.3 aligns its BSS to four pages, which can leave unmapped pages before it. Copy the data and the
    # BSS separately. In Linux 6.1, setup_physmem() has another parameter, so the pattern does not match.
    SourcePatch(
        file="arch/um/kernel/physmem.c",
        old=r"^(void __init setup_physmem\(.*\n\s*unsigned long len\)\n(?:.*\n)*?).*_end - __init_end.*$",
        new=r"""\1		copy_range((unsigned long)__init_end, _edata - __init_end, is_restore);
		copy_range((unsigned long)__bss_start, _end - __bss_start, is_restore);""",
        only_some=True,
    ),
)
