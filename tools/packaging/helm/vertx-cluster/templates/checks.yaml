{{- /* Rejects what the schema cannot express. This file renders nothing. */ -}}
{{- $name := include "vxc.name" . }}
{{- $tls := .Values.tls }}
{{- $restore := .Values.restore }}

{{- if and (hasKey .Values "enabled") (not .Values.enabled) }}
  {{- fail (printf "enabled=false has no effect unless a parent chart's dependency has `condition: %s.enabled`"
      .Chart.Name) }}
{{- end }}

{{- $replicas := int .Values.replicas }}
{{- if and (gt (int .Values.expect) $replicas) (not .Values.discover) }}
  {{- fail (printf "expect=%d needs more than the %d pods of this release: list the other sites in discover"
      (int .Values.expect) $replicas) }}
{{- else if not (or .Values.expect (has $replicas (list 1 3 5 7))) }}
  {{- fail (printf "replicas=%d is not a valid number of voters: use 1, 3, 5 or 7, or set expect" $replicas) }}
{{- end }}
{{- if and .Values.advertise (gt $replicas 1) (not (contains "$(POD_NAME)" (toString .Values.advertise))) }}
  {{- fail "advertise must contain $(POD_NAME), because each member needs its own address" }}
{{- end }}
{{- if .Values.standby }}
  {{- /* A node with a pinned cluster id never creates a cluster. */}}
  {{- range $key, $value := dict "site" .Values.site "discover" .Values.discover "clusterId" .Values.clusterId
                                 "clusterSecret" .Values.clusterSecret "tls.node.secret" $tls.node.secret }}
    {{- if not $value }}
      {{- fail (printf "a standby site joins an existing cluster, and needs the value %s (see %s)" $key
          "Standby site in docs/operators/kubernetes.md") }}
    {{- end }}
  {{- end }}
{{- end }}

{{- if or (ne (empty $tls.node.secret) (empty $tls.admin.secret))
          (and .Values.prometheus.enabled (ne (empty $tls.node.secret) (empty $tls.monitor.secret))) }}
  {{- fail (print "existing and generated certificates do not trust each other: set all or none of tls.node.secret, "
      "tls.admin.secret and, with prometheus.enabled, tls.monitor.secret") }}
{{- end }}

{{- $names := list $tls.node.name $tls.admin.name $tls.monitor.name }}
{{- range $user, $settings := .Values.users }}
  {{- $names = concat $names (list $user $settings.certificate | compact | uniq) }}
{{- end }}
{{- range $names }}
  {{- if gt (sub (len $names) (len (without $names .))) 1 }}
    {{- fail (printf "the certificate name %s occurs twice in tls and users: give each identity its own name" .) }}
  {{- end }}
{{- end }}

{{- if and $restore.dataClaim (or $restore.file $restore.claim) }}
  {{- fail "restore.dataClaim cannot be combined with restore.file or restore.claim: choose one source" }}
{{- else if ne (empty $restore.claim) (has $restore.file (list "" "-")) }}
  {{- fail "set both restore.file and restore.claim, or only restore.file=- to read standard input" }}
{{- end }}

{{- /* The remaining checks need the API server, so `helm template` skips them. */}}
{{- with or $restore.claim $restore.dataClaim }}
  {{- if and (lookup "apps/v1" "StatefulSet" $.Release.Namespace $name)
             (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace .)) }}
    {{- fail (printf "cannot restore from the claim %s, which does not exist: see kubectl -n %s get pvc" .
        $.Release.Namespace) }}
  {{- end }}
{{- end }}
{{- $prefix := printf "%s-%s-" (include "vxc.dataVolume" .) $name }}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items }}
  {{- if and (regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name) (not .metadata.deletionTimestamp) }}
    {{- if include "vxc.restoring" $ }}
      {{- if ne (dig "labels" "app.kubernetes.io/component" "" .metadata) "restore" }}
        {{- fail (printf "a restore needs new volumes, but the claim %s exists: %s" .metadata.name
            "raise storage.generation, or unset the restore values if the restore is complete") }}
      {{- end }}
    {{- else if and .spec.volumeName (ge (trimPrefix $prefix .metadata.name | atoi) (int $.Values.replicas)) }}
      {{- fail (printf "replicas=%d would stop the member with the claim %s: %s" (int $.Values.replicas) .metadata.name
          "raise replicas, or first remove the member and delete its claim (see Scale in docs/operators/kubernetes.md)") }}
    {{- end }}
  {{- end }}
{{- end }}

{{- /*
The controller replaces outdated pods from the highest ordinal down, and waits only for the pods that it has passed. So
it would stop a ready pod although one with a lower ordinal is not ready. Without a quorum, no pod is ready.
*/}}
{{- $revision := include "vxc.memberRevision" . }}
{{- $spec := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" dict }}
{{- if and (ne (dig "template" "metadata" "annotations" "vertx-cluster/revision" "" $spec) $revision)
           (ne (dig "updateStrategy" "type" "" $spec) "OnDelete") (not (include "vxc.restoring" .)) }}
  {{- $unready := list }}
  {{- $blocking := list }}
  {{- range until $replicas }}
    {{- $podName := printf "%s-%d" $name . }}
    {{- $pod := lookup "v1" "Pod" $.Release.Namespace $podName }}
    {{- $isReady := false }}
    {{- range dig "status" "conditions" list $pod }}
      {{- $isReady = or $isReady (and (eq .type "Ready") (eq .status "True")) }}
    {{- end }}
    {{- if or (not $isReady) (dig "metadata" "deletionTimestamp" "" $pod) }}
      {{- $unready = append $unready $podName }}
    {{- else if ne (dig "metadata" "annotations" "vertx-cluster/revision" "" $pod) $revision }}
      {{- $blocking = $unready }}
    {{- end }}
  {{- end }}
  {{- with join " " $blocking }}
    {{- $kubectl := print "kubectl -n " $.Release.Namespace }}
    {{- $remedy := list "Wait until they are ready, or repair them with this upgrade:"
        (include "vxc.pauseRollout" $) "(repeat the upgrade)"
        (print $kubectl " delete pod --grace-period=30 " .)
        "(wait until they are ready; if they fail again, return to the second step)"
        (include "vxc.resumeRollout" $) | join "\n  " }}
    {{- fail (printf "this upgrade would stop a healthy member while these pods are not ready: %s\n%s\n%s" .
        (empty $spec | ternary "First recreate the StatefulSet: upgrade with the pods' chart and settings." $remedy)
        "See Repair a failing member in docs/operators/kubernetes.md.") }}
  {{- end }}
{{- end }}
