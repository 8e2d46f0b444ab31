{{- $name := include "vxc.name" . -}}
{{- $backup := .Values.backup -}}
{{- $quota := include "vxc.defaultQuota" . -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "vxc.metadata" (list . "") | nindent 2 }}
  annotations:
    vertx-cluster/default-quota: {{ quote $quota }}
    {{- if include "vxc.provisioning" . }}
    # Argo CD does not compare hooks, so it would not notice a change that affects only the Secrets.
    vertx-cluster/secrets-job: {{ include "vxc.secretsJobName" . }}
    {{- end }}
spec:
  clusterIP: None
  # Members must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "vxc.memberLabels" . | nindent 4 }}
  ports:
  - {name: client, port: 7400}
  - {name: admin, port: 7402}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "vxc.metadata" (list . "") | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "vxc.memberLabels" . | nindent 6 }}
{{- /*
A restore replaces the StatefulSet, once the hook in restore.yaml has checked the source. Helm deletes it because it is
not rendered. `kubectl apply --prune` would do so without waiting for the hook, so other tools get an empty StatefulSet
with the new volumes. Kubernetes rejects that change, until Argo CD or the operator deletes the old one.
*/}}
{{- $restoring := include "vxc.restoring" . }}
{{- if not (and $restoring (include "vxc.hasApiServer" .)) }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "vxc.metadata" (list . "") | nindent 2 }}
  {{- if $restoring }}
  annotations: {argocd.argoproj.io/sync-options: "Force=true,Replace=true"}
  {{- end }}
spec:
  serviceName: {{ $name }}
  replicas: {{ if $restoring }}0{{ else }}{{ int .Values.replicas }}{{ end }}
  # No pod becomes ready alone.
  podManagementPolicy: Parallel
  {{- /*
  updateStrategy is left to the operator, who patches it for a repair. A value could not switch it to OnDelete, because
  server-side apply keeps the defaulted rollingUpdate, which is then invalid.
  */}}
  selector:
    matchLabels: {{- include "vxc.memberLabels" . | nindent 6 }}
  template:
    {{- $metadata := include "vxc.podMetadata" (list . "member") | fromYaml }}
    {{- $_ := set $metadata.annotations "vertx-cluster/revision" (include "vxc.memberRevision" .) }}
    metadata: {{- toYaml $metadata | nindent 6 }}
    spec: {{- include "vxc.memberSpec" . | nindent 6 }}
  volumeClaimTemplates:
  - metadata: {name: {{ include "vxc.dataVolume" . }}}
    spec: {{- include "vxc.claimSpec" .Values.storage | nindent 6 }}
  {{- if and $backup.enabled (not $backup.sharedClaim) }}
  - metadata: {name: {{ include "vxc.backupVolume" . }}}
    spec: {{- include "vxc.claimSpec" $backup | nindent 6 }}
  {{- end }}
{{- end }}
