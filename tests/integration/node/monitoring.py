"""The alert rules and the dashboard match the runbook in docs/operators/recovery.md and the metrics in
docs/operators/monitoring.md, which a unit test compares with the node. Run by monitoring.sh: monitoring.py REPOSITORY
FOLDER. Writes the expressions of the dashboard to FOLDER as rules."""
import json
import pathlib
import re
import sys

root, work = map(pathlib.Path, sys.argv[1:])
page = (root / "docs/operators/monitoring.md").read_text()
recovery = (root / "docs/operators/recovery.md").read_text()
runbook = recovery.partition("\n## Alert runbook\n")[2]
rules = (root / "tools/packaging/monitoring/alerts.yml").read_text()
tests = (root / "tests/integration/node/alerts_test.yml").read_text()
dashboard = json.loads((root / "tools/packaging/monitoring/grafana.json").read_text())
failures = 0


def same(name: str, one: set[str], other: set[str]) -> None:
    global failures
    print(f"not ok {name}\n#   {sorted(one ^ other)}" if one ^ other else f"ok {name}")
    failures += one != other


def metrics_in(text: str) -> set[str]:
    found = set(re.findall(r"\b((?:vxc|process)_[a-z_]+)", text))
    return {re.sub("_(bucket|sum|count)$", "", name) if "_seconds_" in name else name for name in found}


alerts = set(re.findall(r"alert: (\w+)", rules))
known = set(re.findall(r"(?m)^\| `((?:vxc|process)_\w+)`", page))
expressions = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
same("each alert is in the runbook", alerts, set(re.findall(r"(?m)^\| `(VertxCluster\w+)`", runbook)))
sections = set(re.findall(r"docs/operators/recovery\.md, ([\w ]+)", rules))
assert sections, "the pattern no longer matches the references in alerts.yml"
same("alerts refer to sections that exist", sections - set(re.findall(r"(?m)^#+ (.+)", recovery)), set())
for state, samples in (("firing", "value: 1"), ("at rest", r"exp_samples: \[\]")):
    tested = {name for name in alerts if re.search(f'alertname="{name}".*{samples}', tests)}
    same(f"each alert is tested {state}", alerts, tested)
same("alerts ask for metrics that there are", metrics_in(rules) - known, set())
same("so does the dashboard", metrics_in(" ".join(expressions)) - known, set())
for variable, value in (("$job", "a"), ("$instance", "b"), ("$__rate_interval", "5m")):
    expressions = [text.replace(variable, value) for text in expressions]
(work / "dashboard.yml").write_text(json.dumps({"groups": [{"name": "dashboard", "rules": [
    {"record": f"panel:{i}", "expr": text} for i, text in enumerate(expressions)]}]}))
sys.exit(failures != 0)
