"""Chooses few combinations of features in which every pair occurs. The choice is greedy, and the same at each run.

A feature is ("mount", KIND) or (OPTION, VALUE), and a combination is a tuple of features.
"""

from collections import Counter
from itertools import combinations, product

from features import MOUNTS, OPTIONS

# One mount that holds data also protects the others of its task, and would hide their faults. So each kind first stands alone, often
# enough to meet every value of the options that have three.
TIMES_ALONE = 3
MOUNTS_TOGETHER = 5

KINDS = [("mount", kind) for kind in MOUNTS]
VALUES = [[(option, value) for value in values] for option, values in OPTIONS.items()]
SETTINGS = list(product(*VALUES))


def pairs_in(features):
    return set(map(frozenset, combinations(features, 2)))


def pairs_between(mounts, features):
    return set(map(frozenset, product(mounts, features)))


def missing_pairs(chosen):
    # Two values of one option are the only pairs that cannot occur.
    feasible = pairs_in(sum(VALUES, KINDS)).difference(*map(pairs_in, VALUES))
    return feasible.difference(*map(pairs_in, chosen))


def with_best_settings(mounts, chosen):
    def gain(settings):
        # Among equals the rarest pairs win, or the later projects would all have the same settings.
        counts = [uses[pair] for pair in pairs_in(settings)]
        return len(pairs_between(mounts, settings).difference(uses)), counts.count(0), -sum(counts)

    uses = Counter(pair for combination in chosen for pair in pairs_in(combination))
    return (*mounts, *max(SETTINGS, key=gain))


def best_mounts(missing):
    def gain(mounts):
        return len(pairs_in(mounts) & missing), sum(open_pairs[mount] for mount in mounts)

    open_pairs = {kind: sum(kind in pair for pair in missing) for kind in KINDS}
    return max(combinations(KINDS, MOUNTS_TOGETHER), key=gain)


def choose():
    """Returns the combinations by their names. It ends only when no pair is missing."""
    chosen = {}
    for (_, kind), number in product(KINDS, range(1, TIMES_ALONE + 1)):
        chosen[f"{kind}-{number}"] = with_best_settings([("mount", kind)], chosen.values())
    alone = len(chosen)
    while missing := missing_pairs(chosen.values()):
        combination = with_best_settings(best_mounts(missing), chosen.values())
        if not pairs_in(combination) & missing:
            raise ValueError(f"no combination was found for {missing}")
        chosen[f"mixed-{len(chosen) - alone + 1}"] = combination
    return chosen
