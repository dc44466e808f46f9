# SPDX-License-Identifier: Apache-2.0 OR GPL-2.0-only
"""Kernel patches that keep virtual time advancing while a program polls.

Computing takes no virtual time, so a task that never sleeps would stop the clock and all other tasks. One
rule prevents this: a task that has used up its allowance of system calls since it last slept is paused at
regular intervals until it sleeps. The rule counts calls instead of CPU time, so a run stays reproducible.

A task has slept only if the whole kernel was idle in the meantime. Otherwise, two tasks that wake each other
could stop the clock together.

A loop without system calls is not preempted, because the host cannot interrupt it at a reproducible
instruction. The kernel publishes the name of the running process, so that the host can report such a loop.
"""

from .patching import SourcePatch

RUNNING_VARIABLE = "MCAST_RUNNING_PROCESS"
"""A variable in the environment of the kernel's host process, whose value the kernel overwrites in place.

The value consists of the name of the running process and its host name. Both fields are null-terminated.
"""
PROCESS_NAME_SIZE, HOST_NAME_SIZE = 16, 65

_SYSTEM_CALLS = "arch/um/kernel/skas/syscall.c"

_PAUSE_BUSY_TASK = r"""#include <linux/hrtimer.h>
#include <linux/pid_namespace.h>
#include <linux/time-internal.h>
#include <asm/unistd.h>

#define MIN_SLEEP_NS (10 * NSEC_PER_USEC)
#define EMPTY_POLL_WEIGHT 20
/* Pauses grow with their total duration, so that short bursts stay fast and endless loops become cheap. */
#define GROWTH_PERIOD_NS (50 * NSEC_PER_MSEC)
#define MAX_GROWTH 20
/* Event loops poll through the last millisecond before a timer, so these pauses double instead. */
#define EMPTY_POLL_GROWTH_PERIOD_NS (50 * NSEC_PER_USEC)

extern unsigned long total_idle_ns;

/* The number of failed lookups depends on the host's search paths, so it must not affect the other counts. */
enum call_kind { CALL_POLL, CALL_FORK, CALL_FAILED_LOOKUP, CALL_OTHER };

static const struct {
	unsigned int allowance, interval, pause_us;
} call_limits[] = {
	[CALL_POLL] = { 10 * EMPTY_POLL_WEIGHT, EMPTY_POLL_WEIGHT, 50 },
	[CALL_FORK] = { 200, 1, 1000 },
	[CALL_FAILED_LOOKUP] = { 20000, 20, 50 },
	[CALL_OTHER] = { 20000, 20, 50 },
};

static enum call_kind classify_call(long number, long result, unsigned int *weight)
{
	*weight = 1;
	switch (number) {
	case __NR_select:
	case __NR_pselect6:
	case __NR_poll:
	case __NR_ppoll:
	case __NR_epoll_wait:
	case __NR_epoll_pwait:
	case __NR_epoll_pwait2:
	case __NR_wait4:
	case __NR_sched_yield:
		if (!result)
			*weight = EMPTY_POLL_WEIGHT;
		return CALL_POLL;
	case __NR_clock_gettime:
	case __NR_gettimeofday:
	case __NR_nanosleep:
	case __NR_clock_nanosleep:
		return CALL_POLL;
	case __NR_fork:
	case __NR_vfork:
	case __NR_clone:
	case __NR_clone3:
		return CALL_FORK;
	}
	switch (-result) {
	case EAGAIN:
	case ETIMEDOUT:
		return CALL_POLL;
	case ENOENT:
	case ENOTDIR:
	case EEXIST:
	case EINVAL:
	case ENOTTY:
	case EACCES:
		return CALL_FAILED_LOOKUP;
	}
	return CALL_OTHER;
}

/*
 * The guest's init, the lab and the init of its sandboxes are the first processes of three nested PID
 * namespaces. The number of their calls depends on the host, which they poll for requests.
 */
static bool is_harness_task(void)
{
	return is_child_reaper(task_tgid(current)) && task_tgid(current)->level <= 2;
}

static void pause_busy_task(long number, long result)
{
	struct busy_period *busy = &current->thread.busy;
	unsigned int weight;
	enum call_kind kind = classify_call(number, result, &weight);

	if (time_travel_mode != TT_MODE_INFCPU || is_harness_task())
		return;
	if (total_idle_ns - busy->idle_count >= MIN_SLEEP_NS)
		memset(busy, 0, sizeof(*busy));
	busy->calls[kind] += weight;
	if (busy->calls[kind] >= call_limits[kind].allowance) {
		u64 period = weight == EMPTY_POLL_WEIGHT ? EMPTY_POLL_GROWTH_PERIOD_NS : GROWTH_PERIOD_NS;
		u64 growth = min_t(u64, 1 + busy->paused_ns / period, MAX_GROWTH);
		ktime_t pause = growth * call_limits[kind].pause_us * NSEC_PER_USEC;

		busy->calls[kind] -= call_limits[kind].interval;
		busy->paused_ns += pause;
		/* A pending signal must not end the pause, or a loop that raises signals would stop the clock. */
		set_current_state(TASK_KILLABLE | TASK_NOLOAD);
		schedule_hrtimeout(&pause, HRTIMER_MODE_REL);
	}
	busy->idle_count = total_idle_ns;
}
"""

_PUBLISH_RUNNING_PROCESS = rf"""
#include <linux/utsname.h>

extern char *getenv(const char *name);
void publish_running_process(void);

static struct {{
	char process[{PROCESS_NAME_SIZE}], host[{HOST_NAME_SIZE}];
}} *running;

static int __init find_running_variable(void)
{{
	char *value = getenv("{RUNNING_VARIABLE}");

	if (value && strlen(value) == sizeof(*running))
		running = (void *)value;
	return 0;
}}
late_initcall(find_running_variable);

void publish_running_process(void)
{{
	if (running && !is_harness_task()) {{
		strscpy(running->process, current->group_leader->comm, sizeof(running->process));
		strscpy(running->host, utsname()->nodename, sizeof(running->host));
	}}
}}
"""

CHANGES = (
    # The state of a task since it last slept. ``idle_count`` is the kernel's idle time at the last call.
    SourcePatch(
        file="arch/um/include/asm/processor-generic.h",
        old=r"^struct thread_struct \{$",
        new=r"""struct busy_period {
	unsigned long long paused_ns;
	unsigned long idle_count;
	unsigned int calls[4];
};

\g<0>
	struct busy_period busy;""",
    ),
    SourcePatch(
        file="arch/um/kernel/time.c",
        old=r"^(void time_travel_sleep\(void\)\n(?:.*\n)*?)(\ttime_travel_update_time\(next, true\);)$",
        new=r"""unsigned long total_idle_ns;

\1	total_idle_ns -= time_travel_time;
\2
	total_idle_ns += time_travel_time;""",
    ),
    SourcePatch(file=_SYSTEM_CALLS, old=r"^void handle_syscall\(", new=rf"{_PAUSE_BUSY_TASK}\n\g<0>"),
    SourcePatch(
        file=_SYSTEM_CALLS,
        old=r"^\tsyscall_trace_leave\(regs\);$",
        new=r"\tpause_busy_task(UPT_SYSCALL_NR(r), PT_REGS_SYSCALL_RET(regs));\n\g<0>",
    ),
    # Some versions charge a microsecond for each failed call, which would make times depend on search paths.
    SourcePatch(file=_SYSTEM_CALLS, old=r"if \(IS_ERR_VALUE\(ret\) &&", new="if (false &&", only_some=True),
    SourcePatch(file=_SYSTEM_CALLS, old=r"\Z", new=_PUBLISH_RUNNING_PROCESS),
    SourcePatch(
        file="arch/um/kernel/process.c",
        old=r"^(void interrupt_end\(void\)\n(?:.*\n)*?)\}",
        new=r"void publish_running_process(void);\n\n\1\tpublish_running_process();\n}",
    ),
)
