"""The table that states when an assumption is harmless.

For the site tools, an assumption withholds a pass unless a row exempts it, and no row exempts a
counterexample. The rows list codes and never kinds, so a new code cannot cause a false pass.
``make docs`` copies the table and the docstrings of its conditions to ``docs/reference/assumption-codes.md``.
"""

from collections.abc import Callable
from dataclasses import dataclass
from enum import StrEnum

from ..assumptions import Assumption
from ..assumptions import AssumptionCode as Code
from .counterexamples import is_counterexample


class Claim(StrEnum):
    """The statement that a pass makes. The evidence behind it determines which assumptions matter."""

    STRICT = "strict"
    """The result depends on no assumption at all."""
    AUDIT = "audit"
    """The cluster survives each failure, including those that the site has never had."""
    REPLAY = "replay"
    """A remedy survives the replay of an incident, which matches the logs without the remedy."""
    DIAGNOSIS = "diagnosis"
    """A fix removes the observed symptom, which the model or the replica reproduces without the fix."""
    CHANGE = "change"
    """A change or a rollout does not harm a site that is in service."""


@dataclass(frozen=True, slots=True)
class Context:
    """The facts about a result on which the exemptions depend. The defaults exempt the fewest assumptions.

    ``depends_on_policy`` is false if no harmless failure would get a node fenced under any other policy.
    """

    claim: Claim
    uses_multicast: bool = True
    depends_on_policy: bool = True


STRICT = Context(Claim.STRICT)


def _always(_assumption: Assumption, _context: Context) -> bool:
    return True


@dataclass(frozen=True, slots=True, kw_only=True)
class Exemption:
    """A row of the table: the ``codes`` are harmless for the ``claims`` if the ``condition`` holds."""

    name: str
    claims: tuple[Claim, ...]
    codes: tuple[Code, ...]
    condition: Callable[[Assumption, Context], bool] = _always


def _only_states_completeness(assumption: Assumption, _context: Context) -> bool:
    """Return whether ``subject`` is "stock-include", "firewalld" or "folder-name"."""
    # A cluster address, bond member or zone that the files use but do not define has its own assumption.
    return assumption.parameter("subject") in {"stock-include", "firewalld", "folder-name"}


def _is_stable_or_fault(assumption: Assumption, context: Context) -> bool:
    """Return whether ``subject`` is not "unstable-ring", or the result is a diagnosis or a replay."""
    # The installed corosync can behave differently in an unstable ring, unless that is the reproduced fault.
    return assumption.parameter("subject") != "unstable-ring" or context.claim in {
        Claim.DIAGNOSIS,
        Claim.REPLAY,
    }


def _is_upper_bound(assumption: Assumption, _context: Context) -> bool:
    """Return whether ``bound`` is "upper"."""
    return assumption.parameter("bound") == "upper"


def _is_policy_settled(assumption: Assumption, context: Context) -> bool:
    """Return whether ``evidence`` is "strong", or no other policy would fence a node."""
    return assumption.parameter("evidence") == "strong" or not context.depends_on_policy


def _is_unicast_mlag(assumption: Assumption, context: Context) -> bool:
    """Return whether the assumption concerns an MLAG pair, and the cluster does not use multicast."""
    # The model fails a port over to the other MLAG peer, but does not model the pair's snooping state.
    # The settings of the domain decide on a failure of the whole peer link, which has its own doubt.
    is_about_mlag = assumption.code is Code.MLAG_PORT or assumption.parameter("subject") == "mlag-domain"
    return is_about_mlag and not context.uses_multicast


def _is_path_change(assumption: Assumption, _context: Context) -> bool:
    """Return whether ``cause`` is "path-change"."""
    # After a path has changed, plain hosts need less than a second to resolve their neighbours again.
    return assumption.parameter("cause") == "path-change"


def _has_no_known_difference(assumption: Assumption, context: Context) -> bool:
    """Return whether ``subject`` is empty, or is "token-default" and the result is not a change."""
    # The logs or the reproduced symptom test the token timeout, whereas a working site does not.
    is_tested = assumption.parameter("subject") == "token-default" and context.claim is not Claim.CHANGE
    return is_tested or not assumption.parameter("subject")


def _is_tool_irrelevant(assumption: Assumption, context: Context) -> bool:
    """Return whether ``reversed_by`` is empty, unless multicast options matter to an audit."""
    # A bridge's querier may be needed only after a failure, so the working site has not tested it.
    is_untested = context.claim is Claim.AUDIT and assumption.parameter("subject") == "multicast"
    return _is_not_decisive(assumption, context) and not (is_untested and context.uses_multicast)


def _is_not_decisive(assumption: Assumption, _context: Context) -> bool:
    """Return whether ``reversed_by`` is empty, and ``subject`` is not "key"."""
    # A node with another key cannot join the cluster, but a replica gives all nodes one key.
    has_other_key = assumption.parameter("subject") == "key"
    return not (has_other_key or assumption.parameter("reversed_by"))


_FAILURE_TRIALS = (Claim.AUDIT, Claim.REPLAY)

EXEMPTIONS = (
    # An audit fails each bond member in turn, so one trial affects the traffic regardless of the hash. A loss
    # of multicast pauses delivery at once, however long corosync takes to react to it. RSTP converges much
    # sooner than a watchdog expires.
    Exemption(
        name="timing",
        claims=(*_FAILURE_TRIALS, Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(
            Code.SILENT_LINK,
            Code.BOND_HASH,
            Code.RAPID_CONVERGENCE,
            Code.LOSS_DETECTION,
            Code.BUILT_IN_PROGRAM,
            Code.FENCING_TIMERS,
        ),
        condition=_is_stable_or_fault,
    ),
    Exemption(
        name="initial state", claims=_FAILURE_TRIALS, codes=(Code.TIMELINE_IGNORED, Code.TRAFFIC_IGNORED)
    ),
    Exemption(
        name="complete folder",
        claims=_FAILURE_TRIALS,
        codes=(Code.LINE_NOT_PARSED, Code.FIREWALL_INPUT, Code.HOST_IDENTITY),
        condition=_only_states_completeness,
    ),
    Exemption(
        name="upper bound", claims=_FAILURE_TRIALS, codes=(Code.SWITCH_PORT,), condition=_is_upper_bound
    ),
    Exemption(
        name="settled policy",
        claims=_FAILURE_TRIALS,
        codes=(Code.FENCING_POLICY,),
        condition=_is_policy_settled,
    ),
    # Proxmox VE has installed ifupdown2 since release 7, and few sites raise the forward delay.
    Exemption(
        name="usual tool",
        claims=(*_FAILURE_TRIALS, Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(Code.USUAL_TOOL,),
        condition=_is_tool_irrelevant,
    ),
    Exemption(
        name="usual timers",
        claims=(*_FAILURE_TRIALS, Claim.CHANGE),
        codes=(Code.ROOT_TIMERS,),
        condition=_is_not_decisive,
    ),
    Exemption(
        name="unicast MLAG",
        claims=_FAILURE_TRIALS,
        codes=(Code.MLAG_PORT, Code.SWITCH_SETTING),
        condition=_is_unicast_mlag,
    ),
    Exemption(
        name="path change",
        claims=_FAILURE_TRIALS,
        codes=(Code.PERMANENT_NEIGHBOURS,),
        condition=_is_path_change,
    ),
    # The match with the logs tests the scaled rate of a transfer, which is a part of the trigger.
    Exemption(name="replayed trigger", claims=(Claim.REPLAY,), codes=(Code.SCALED_RATE,)),
    # The logs, the reproduced symptom or the working site test the values that the input does not specify.
    # If the alternatives of a guess disagree about a change, that is reported as a separate finding.
    Exemption(
        name="tested guess",
        claims=(Claim.REPLAY, Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(
            Code.HOST_IDENTITY,
            Code.INPUT_CHOICE,
            Code.NODE_DATA_MISSING,
            Code.LOG_CLOCK,
            Code.LOG_TIME,
            Code.GENERIC_SWITCH,
            Code.SWITCH_PLATFORM,
            Code.CLUSTER_VLAN,
            Code.VLAN_ACTIVE,
            Code.NODE_PLACEMENT,
            Code.NETWORK_PLACEMENT,
            Code.QUORUM_DEVICE_PLACEMENT,
            Code.SWITCH_LINK,
            Code.LINK_PORTS,
            Code.SUBNET,
            Code.HOST_INTERFACE,
            Code.MTU,
            Code.BOND_TIMERS,
            Code.SNOOPING_STATE,
            Code.QUERIER,
            Code.ACL_MATCH,
            Code.FIREWALL_INPUT,
            Code.TRANSPORT,
            Code.CLUSTER_DEFAULT,
            Code.FENCING_POLICY,
            Code.PROFILE_VALUE,
            Code.ACL_DEFAULT,
        ),
        condition=_is_not_decisive,
    ),
    # The site runs with this input. A line that a change edits or depends on is a separate finding.
    Exemption(
        name="input in service",
        claims=(Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(
            Code.SWITCH_SETTING,
            Code.SWITCH_PORT,
            Code.MULTICAST_SETTING,
            Code.HOST_SETTING,
            Code.HOST_ADDRESS,
            Code.HOST_VLAN,
            Code.HOST_MTU,
            Code.HOST_UNMATCHED,
            Code.CABLE_IGNORED,
            Code.FIREWALL_RULE,
            Code.RULES_NOT_LOADED,
            Code.CLUSTER_SETTING,
            Code.CLUSTER_MISMATCH,
            Code.FILE_NOT_READ,
            Code.LINE_NOT_PARSED,
            Code.MULTICAST_LINE_NOT_PARSED,
            Code.FIREWALL_NOT_PARSED,
            Code.CLUSTER_KEY_UNKNOWN,
            Code.TRUNCATED,
        ),
        condition=_is_not_decisive,
    ),
    # A fault that appears with a change is a separate finding, and so is a start that lacks the fault.
    Exemption(
        name="existing fault",
        claims=(Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(Code.NODE_FAULT, Code.UNEXPLAINED_STATE),
    ),
    # Both sides of the comparison have these stand-ins. For a change, the needs also trace the real
    # interfaces, ports, protocols and packet sizes, and must agree with the simulation.
    Exemption(
        name="shared stand-in",
        claims=(Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(
            Code.GENERIC_TRAFFIC,
            Code.PACKET_SIZE,
            Code.QUORUM_DEVICE,
            Code.HOST_PATH,
            Code.HOST_BOND,
            Code.VXLAN_TUNNEL,
            Code.LAG_FAULT,
            Code.LINK_FAULT,
            Code.MLAG_PORT,
            Code.MLAG_SIMPLIFIED,
            Code.PERMANENT_NEIGHBOURS,
            Code.REPLICA_STAND_IN,
        ),
    ),
    # Few sites run exactly the version of this host. ``subject`` names a setting on which versions disagree.
    Exemption(
        name="other version",
        claims=(Claim.REPLAY, Claim.DIAGNOSIS, Claim.CHANGE),
        codes=(Code.COROSYNC_VERSION,),
        condition=_has_no_known_difference,
    ),
    # An outdated image in the cache shows as another version of corosync.
    Exemption(
        name="compared version", claims=(Claim.REPLAY, Claim.DIAGNOSIS, Claim.CHANGE), codes=(Code.IMAGE_TAG,)
    ),
    # The symptom is reproduced despite these limits, and the fix is tested without any further failure.
    Exemption(
        name="reproduced symptom",
        claims=(Claim.DIAGNOSIS,),
        codes=(
            Code.SETTING_DROPPED,
            Code.ARP_MONITOR,
            Code.NETWORK_TOOL,
            Code.ROUTER_FORWARDING,
            Code.NOT_SIMULATED,
        ),
    ),
    # No vendor gives these lengths. The order of the steps is tested with the stated length, and a rehearsal
    # reports the longest interruption that the cluster survives.
    Exemption(name="stated length", claims=(Claim.CHANGE,), codes=(Code.INTERRUPTION_LENGTH,)),
    # These checks fail only if a device does not perform a command. The operator then undoes the step.
    Exemption(name="performed step", claims=(Claim.CHANGE,), codes=(Code.READ_BACK_CHECK,)),
    # The check has evaluated these changes. It reports a rule that the lab lacks as a separate finding if
    # the rule may decide a need.
    Exemption(
        name="evaluated change",
        claims=(Claim.CHANGE,),
        codes=(
            Code.CHANGE_OUT_OF_SCOPE,
            Code.CLUSTER_TRAFFIC_ONLY,
            Code.CONNECTION_TRACKING,
            Code.STATE_NOT_RESTORED,
            Code.UNCOMPARED_TOOL,
        ),
        condition=_is_not_decisive,
    ),
)


def can_hide_failure(assumption: Assumption, context: Context) -> bool:
    """Return whether an assumption withholds a pass, because no row of the table exempts it."""
    if is_counterexample(assumption):
        return True
    for row in EXEMPTIONS:
        if (
            context.claim in row.claims
            and assumption.code in row.codes
            and row.condition(assumption, context)
        ):
            return False
    return True
