"""Shows that the tests in rules.yml notice an alert that never fires or always fires, and a recording rule without a result."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml

HERE = Path(__file__).resolve().parent
# Other loaders read the series 0x60 as a hexadecimal number.
SUITE = yaml.load((HERE / "rules.yml").read_text(), yaml.BaseLoader)
GROUPS = yaml.safe_load((HERE / SUITE["rule_files"][0]).read_text())["groups"]
RULES = [rule for group in GROUPS for rule in group["rules"]]
ALERTS = [rule for rule in RULES if "alert" in rule]
RECORDS = [rule for rule in RULES if "record" in rule]
# Only the expression changes. An alert keeps its `for`, so a test has to be healthy for longer than that.
NEVER, ALWAYS = "vector(1) < 0", "vector(1)"


def needed_by(rule):
    """The rule, and the recording rules that it reads."""
    names = re.findall(r"[\w:]+", rule["expr"])
    return [rule] + [needed for record in RECORDS if record["record"] in names for needed in needed_by(record)]


def tests_of(alert):
    """The tests that expect the alert, without what they expect of other alerts."""
    own = lambda samples: [one | {"value": float(one["value"])} for one in samples if f'"{alert["alert"]}"' in one["labels"]]
    for test in SUITE["tests"]:
        checks = [check | {"exp_samples": own(check["exp_samples"])} for check in test["promql_expr_test"]]
        if any(check["exp_samples"] for check in checks):
            yield test | {"promql_expr_test": checks}


def fails(alert, changed=None, expression=None):
    """Runs the tests of an alert. Only a wrong result counts as a failure, and not a file that promtool refuses."""
    needed = needed_by(alert)
    change = lambda rule: rule | {"expr": expression} if rule is changed else rule
    groups = [group | {"rules": [change(rule) for rule in group["rules"] if rule in needed]} for group in GROUPS]
    suite = SUITE | {"rule_files": ["alerts.yml"], "tests": list(tests_of(alert))}
    with tempfile.TemporaryDirectory(prefix="alphorn-rules-") as folder:
        Path(folder, "alerts.yml").write_text(yaml.safe_dump({"groups": groups}))
        Path(folder, "rules.yml").write_text(yaml.safe_dump(suite))
        command = ["promtool", "test", "rules", f"{folder}/rules.yml"]
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0 or re.search(r"exp:.*\s+got:", done.stdout), done.stdout
    return done.returncode != 0


def changes():
    """Yields each change, and whether a test has noticed it."""
    for alert in ALERTS:
        assert not fails(alert), f"the tests of {alert['alert']} fail without a change"
        yield f"{alert['alert']} never fires", fails(alert, alert, NEVER)
        yield f"{alert['alert']} always fires", fails(alert, alert, ALWAYS)
    for record in RECORDS:
        name = " of ".join([record["record"], *record.get("labels", {}).values()])
        yield f"{name} has no result", any(fails(alert, record, NEVER) for alert in ALERTS if record in needed_by(alert))


def main():
    results = []
    for change, noticed in changes():
        print(f"ok - a test fails if {change}" if noticed else f"not ok - no test fails if {change}")
        results.append(noticed)
    print(f"the tests noticed {sum(results)} of {len(results)} changes")
    sys.exit(not all(results))


main()
