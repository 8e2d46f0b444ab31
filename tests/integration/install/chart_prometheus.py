"""chart_prometheus.py MANIFESTS ALERT_TESTS JOB: checks the chart's Prometheus resources; run by chart.sh.

Validates them against models that are generated from the operator's CRDs. Then writes two test files for promtool:
own_job.yml has the cases of ALERT_TESTS for JOB, and other_job.yml expects no alert for the same series of another job.
"""
import sys
from pathlib import Path

import yaml
from cloudcoil.models.prometheus_operator.v1 import PodMonitor, PrometheusRule

manifests, alert_tests, job = sys.argv[1:]
by_kind = {item["kind"]: item for item in yaml.safe_load_all(Path(manifests).read_text()) if item}
for model in PodMonitor, PrometheusRule:
    resource = by_kind[model.__name__]
    model.model_validate(resource, extra="forbid")
    assert resource["metadata"]["labels"]["release"] == "main"
relabelings = by_kind["PodMonitor"]["spec"]["podMetricsEndpoints"][0]["relabelings"]
assert [rule["replacement"] for rule in relabelings if rule.get("targetLabel") == "job"] == [job]
Path("rules.yml").write_text(yaml.safe_dump(by_kind["PrometheusRule"]["spec"]))

cases = Path(alert_tests).read_text()
own = yaml.safe_load(cases.replace('job="vertx-cluster"', f'job="{job}"').replace("job: vertx-cluster", f"job: {job}"))
other = yaml.safe_load(cases)
for case in other["tests"]:
    # VertxClusterDown is right to fire: the release's own job has no series.
    query = 'count_over_time(ALERTS{alertname!="VertxClusterDown"}[2d])'
    times = {test["eval_time"] for test in case.pop("alert_rule_test", []) + case.get("promql_expr_test", [])}
    case["promql_expr_test"] = [{"expr": query, "eval_time": time, "exp_samples": []} for time in sorted(times)]
for name, tests in ("own_job.yml", own), ("other_job.yml", other):
    Path(name).write_text(yaml.safe_dump(tests | {"rule_files": ["rules.yml"]}))
