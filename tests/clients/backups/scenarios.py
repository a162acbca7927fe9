"""Runs the named scenarios, or all. The folder of one that fails remains, with the logs."""

import sys

from buckets import locked, unlocked
from cluster import cluster, missing_share
from testbed.processes import passes
from debian import debian
from file_sites import hold_with_a_bucket, standby_with_a_bucket
from files import files_in_a_bucket, measure_bucket, measure_embedded
from folder import any_second, changes, damage, kills, other_programs, weeks, wrong_clocks
from network import mute

ALL = [other_programs, any_second, kills, damage, weeks, wrong_clocks, changes, mute, locked, unlocked]
ALL += [cluster, missing_share, files_in_a_bucket, standby_with_a_bucket, hold_with_a_bucket, debian]
SCENARIOS = {one.__name__: one for one in [*ALL, measure_bucket, measure_embedded]}

sys.exit(not all([passes(name, SCENARIOS[name]) for name in sys.argv[1:] or [one.__name__ for one in ALL]]))
