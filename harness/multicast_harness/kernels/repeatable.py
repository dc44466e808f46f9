"""Changes to a kernel's source, so that two runs of a scenario are the same and none waits for ever."""

from multicast_harness.kernels.changes import Change

LOOK_NS = 200
"""How long it takes a program to look at the clock."""

CHANGES = (
    # All random numbers come from keys that this function makes: from a seed, and a number for each key.
    Change(
        file="drivers/char/random.c",
        old=r"^static void extract_entropy\(void \*buf, size_t len\)\n\{",
        new=r"""static unsigned long long seed;
module_param(seed, ullong, 0644);

static void extract_entropy(void *buf, size_t len)
{
	memset(buf, 0, len);
	memcpy(buf, &seed, min(len, sizeof(seed)));
	seed++;
}

static void __maybe_unused extract_real_entropy(void *buf, size_t len)
{""",
    ),
    # A new key is made when a program asks for it (RNDRESEEDCRNG), and not after some time.
    Change(
        file="drivers/char/random.c",
        old=r"^static unsigned int crng_reseed_interval\(void\)\n\{",
        new=r"""static unsigned int crng_reseed_interval(void)
{
	return INT_MAX;
}

static unsigned int __maybe_unused crng_real_reseed_interval(void)
{""",
    ),
    Change(
        file="drivers/char/random.c",
        old=r"queue_delayed_work\(\w+, &next_reseed, crng_reseed_interval\(\)\);",
        new="(void)next_reseed;",
        only_some=True,
    ),
    # What all labs of a kernel share draws no random numbers: when it does depends on the labs before.
    Change(file="lib/rhashtable.c", old=r"tbl->hash_rnd = get_random_u32\(\);", new="tbl->hash_rnd = 1;"),
    Change(file="net/core/neighbour.c", old=r"\*x = get_random_u32\(\) \| 1;", new="*x = 1;"),
    Change(
        file="net/core/neighbour.c",
        old=r"return base \? \w+\(base\) \+ \(base >> 1\) : 0;",
        new="return base;",
    ),
    # A counter for the identification of IP packets jumps by a random part of the time since its last use.
    # After an hour, which always lies between two labs, it begins anew.
    Change(
        file="net/ipv4/route.c",
        old=r"delta = (\w+\(now - old\));",
        new=r"delta = !old || now - old > 3600 * HZ ? get_random_u32() - atomic_read(p_id) : \1;",
    ),
    # A bridge sends to the ports of a group in the order of their places in memory; here, of their numbers.
    *(
        Change(
            file=f"net/bridge/{name}.c",
            old=r"\(unsigned long\)([lr]?port|p->key\.port|pmctx->port|cfg->p|p)(?=[ )])",
            new=r"(\1 ? \1->port_no : 0)",
            everywhere=True,
        )
        for name in ("br_forward", "br_mdb", "br_multicast")
    ),
    # The kernel's own threads run in a fixed order, and before a lab (priority 1). The fair scheduler goes by
    # how long each has run, in the labs before too; and who runs first draws the next random number.
    Change(
        file="kernel/kthread.c",
        old=r"^#include <linux/kthread.h>$",
        new=r"\g<0>\n#include <linux/time-internal.h>",
    ),
    Change(
        file="kernel/kthread.c",
        old=r"^\t\tret = threadfn\(data\);$",
        new=r"""\t\tif (time_travel_mode == TT_MODE_INFCPU) {
			struct sched_param rank = { .sched_priority = 4 };

			if (!strstarts(current->comm, "ksoftirqd"))
				rank.sched_priority -= strstarts(current->comm, "kworker/0") ? 1 : 2;
			sched_setscheduler_nocheck(current, SCHED_FIFO, &rank);
		}
\g<0>""",
    ),
    # Packets do not wait for ksoftirqd because it has been woken for something else.
    Change(
        file="kernel/softirq.c",
        old=r"return tsk && task_is_running\(tsk\) && !__kthread_should_park\(tsk\);",
        new=r"(void)tsk;\n\treturn false;",
        only_some=True,
    ),
    # The clock counts single nanoseconds. Of larger steps a part is left over at each tick, and made up for
    # by a faster clock at a moment that depends on the labs before.
    Change(
        file="arch/um/include/linux/time-internal.h",
        old=r"^#define TIMER_MULTIPLIER 256$",
        new="#define TIMER_MULTIPLIER 1",
    ),
    # A timer is not put off because another has just fired, which may be one that no lab has set.
    Change(file="arch/um/kernel/time.c", old=r"= TIMER_MIN_DELTA,", new="= 1,", everywhere=True),
    # Time passes while a program looks at the clock, or who waits for it like that would wait for ever. None
    # passes when the kernel itself looks, which it does for what is left of the labs before, too.
    Change(
        file="arch/um/kernel/time.c",
        old=r"time_travel_update_time_rel\(TIMER_MULTIPLIER\);",
        new="(void)0;",
    ),
    Change(
        file="kernel/time/posix-timers.c",
        old=r"^#include <linux/posix-timers.h>$",
        new="#include <linux/posix-timers.h>\n#include <linux/delay.h>",
    ),
    Change(
        file="kernel/time/posix-timers.c",
        old=r"^SYSCALL_DEFINE2\(clock_gettime, (?:.*\n)*?\tint error;$",
        new=rf"\g<0>\n\n\tndelay({LOOK_NS});",
    ),
    # Keys that the kernel draws when it first needs them would be missing in the numbers of the first lab.
    Change(
        file="include/linux/once.h",
        old=r"DO_ONCE\(get_random_bytes, \(buf\), \(nbytes\)\)",
        new="DO_ONCE(memset, (buf), 1, (nbytes))",
    ),
    # A program that polls without sleeping waits for the clock, which stands as long as it does so: libqb,
    # and with it corosync, spends the last millisecond of each timer like that.
    Change(
        file="fs/eventpoll.c",
        old=r"^static int ep_poll\((?:.*\n)*?\{",
        new=r"""static void let_time_pass(void)
{
	static pid_t last;
	static unsigned long sleeps;
	static int polls;
	ktime_t a_little = 50 * NSEC_PER_USEC;

	if (current->pid != last || current->nvcsw != sleeps)
		polls = 0;
	if (++polls >= 10) {
		set_current_state(TASK_INTERRUPTIBLE);
		schedule_hrtimeout(&a_little, HRTIMER_MODE_REL);
		polls = 10;
	}
	last = current->pid;
	sleeps = current->nvcsw;
}

\g<0>""",
    ),
    Change(
        file="fs/eventpoll.c",
        old=r"^\t\tif \(timed_out\)\n\t\t\treturn 0;",
        new=r"""\t\tif (timed_out) {
			if (!to)
				let_time_pass();
			return 0;
		}""",
    ),
)
