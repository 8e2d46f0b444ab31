{{- if .Values.prometheus.enabled }}
{{- $job := printf "%s/%s" .Release.Namespace (include "vxc.name" .) }}
{{- $secret := include "vxc.tlsSecret" (list . "monitor") }}
{{- $metadata := include "vxc.metadata" (list . "") | fromYaml }}
{{- $metadata = mergeOverwrite $metadata (dict "labels" .Values.prometheus.labels) }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- toYaml $metadata | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "vxc.memberLabels" . | nindent 6 }}
  podMetricsEndpoints:
  - port: admin
    scheme: https
    tlsConfig:
      serverName: {{ quote .Values.tls.node.name }}
      ca: {secret: {name: {{ $secret }}, key: ca.crt}}
      cert: {secret: {name: {{ $secret }}, key: tls.crt}}
      keySecret: {name: {{ $secret }}, key: tls.key}
    # The rules expect one job per cluster, and members that differ only in `instance`.
    relabelings:
    - {action: replace, targetLabel: job, replacement: {{ quote $job }}}
    - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
    - {action: labeldrop, regex: pod}
---
{{- /* Every selector is limited to this release's job, so that two releases do not raise each other's alerts. */}}
{{- $rules := .Files.Get "alerts.yml" | fromYaml }}
{{- $_ := required "alerts.yml is not the file of alert rules: copy the chart with `helm package`" $rules.groups }}
{{- $metric := `\b((?:vxc|process)_[a-z_]+)` }}
{{- $matcher := printf "job=%q" $job }}
{{- range $rules.groups }}
  {{- range .rules }}
    {{- $expr := replace `job="vertx-cluster"` $matcher .expr }}
    {{- $expr = regexReplaceAll (print $metric `\{`) $expr (printf "${1}{%s," $matcher) }}
    {{- $expr = regexReplaceAll (print $metric `([^a-z_{]|$)`) $expr (printf "${1}{%s}${2}" $matcher) }}
    {{- $_ := set . "expr" $expr }}
  {{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{- toYaml $metadata | nindent 2 }}
spec: {{- toYaml $rules | nindent 2 }}
{{- end }}
