{{/* The spec of a member's pod. */}}
{{- define "vxc.memberSpec" -}}
{{- $name := include "vxc.name" . -}}
{{- $backup := .Values.backup -}}
{{- $backupVolume := include "vxc.backupVolume" . -}}
{{- $quota := include "vxc.defaultQuota" . -}}
{{ include "vxc.pod" . }}
# An hour for the preStop hook, and 30 s for vxcd. A failed probe allows only the latter. A member that hangs does not
# use that hour: the hook fails within seconds, and vxcd exits within a minute of SIGTERM.
terminationGracePeriodSeconds: 3630
{{- $members := dict "matchLabels" (include "vxc.memberLabels" . | fromYaml) | toJson }}
affinity:
  podAntiAffinity:
    {{- if eq .Values.antiAffinity "required" }}
    requiredDuringSchedulingIgnoredDuringExecution:
    - {topologyKey: kubernetes.io/hostname, labelSelector: {{ $members }}}
    {{- end }}
    preferredDuringSchedulingIgnoredDuringExecution:
    {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
    - weight: 100
      podAffinityTerm: {topologyKey: {{ . }}, labelSelector: {{ $members }}}
    {{- end }}
containers:
- name: vxcd
  {{- include "vxc.container" . | nindent 2 }}
  args:
  - {{ join "," .Values.discover | default (include "vxc.endpoints" .) | print "--discover=" | quote }}
  - --expect={{ .Values.expect | default .Values.replicas | int }}
  - {{ include "vxc.advertise" . | print "--advertise=" | quote }}
  {{- with .Values.site }}
  - --site={{ . }}
  {{- end }}
  - "--host={{ .Values.host }}"
  - --port=7400
  - --admin={{ eq .Values.host "::" | ternary "[::]" .Values.host }}:7402
  - --tls=/etc/vertx-cluster/node
  - --admin-name={{ .Values.tls.admin.name }}
  - --secret-file=/etc/vertx-cluster/cluster/secret
  - --require-auth
  {{- with .Values.clusterId }}
  - --cluster-id={{ . }}
  {{- end }}
  {{- if $backup.enabled }}
  - --backup=/var/lib/vertx-cluster-backups
  - --backup-every={{ $backup.every }}
  - --backup-keep={{ int $backup.keep }}
  - --backup-keep-daily={{ int $backup.keepDaily }}
  - --backup-keep-weekly={{ int $backup.keepWeekly }}
  {{- if not (kindIs "invalid" $backup.keepMin) }}
  - --backup-keep-min={{ int $backup.keepMin }}
  {{- end }}
  {{- end }}
  {{- with $quota }}
  - --state-quota={{ . }}
  {{- end }}
  {{- range $option, $value := .Values.config }}
  - --{{ $option }}={{ toJson $value | trimAll "\"" }}
  {{- end }}
  env:
  - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
  # For `kubectl exec POD -- vxc`.
  {{- include "vxc.adminEnvironment" . | nindent 2 }}
  ports:
  - {name: client, containerPort: 7400}
  - {name: admin, containerPort: 7402}
  # The StatefulSet controller stops a pod without checking the others.
  lifecycle:
    preStop:
      exec:
        command: [vxc, member, await-stop, "--endpoints=127.0.0.1:7400", --wait=1h]
  # Restarts a node whose event loop hangs for a minute.
  livenessProbe:
    httpGet: {path: /livez, port: admin, scheme: HTTPS}
    periodSeconds: 10
    timeoutSeconds: 3
    failureThreshold: 6
    terminationGracePeriodSeconds: 30
  # Rollouts and evictions wait for this probe; clients do not.
  readinessProbe:
    httpGet: {path: "/readyz?in_sync", port: admin, scheme: HTTPS}
    periodSeconds: 5
    # Gives clients 10 s to reconnect. minReadySeconds would delay no eviction, and before Kubernetes 1.34 no rollout.
    successThreshold: 3
    timeoutSeconds: 3
  resources: {{ toJson .Values.resources }}
  volumeMounts:
  - {name: {{ include "vxc.dataVolume" . }}, mountPath: /var/lib/vertx-cluster}
  {{- if $backup.enabled }}
  - {name: {{ $backupVolume }}, mountPath: /var/lib/vertx-cluster-backups}
  {{- end }}
  - {name: cluster, mountPath: /etc/vertx-cluster/cluster, readOnly: true}
  - {name: node, mountPath: /etc/vertx-cluster/node, readOnly: true}
  - {name: admin, mountPath: /etc/vertx-cluster/admin, readOnly: true}
  - {name: tmp, mountPath: /tmp}
volumes:
# 288 is mode 0440.
- name: cluster
  secret: {secretName: {{ .Values.clusterSecret | default (print $name "-cluster") | quote }}, defaultMode: 288}
- name: node
  secret: {secretName: {{ include "vxc.tlsSecret" (list . "node") }}, defaultMode: 288}
- name: admin
  secret: {secretName: {{ include "vxc.tlsSecret" (list . "admin") }}, defaultMode: 288}
- {name: tmp, emptyDir: {}}
{{- if and $backup.enabled $backup.sharedClaim }}
- {name: {{ $backupVolume }}, persistentVolumeClaim: {claimName: {{ quote $backup.sharedClaim }}}}
{{- end }}
{{- end -}}

{{/* Identifies the pod template. As an annotation of each pod, it shows whether an upgrade would replace that pod. */}}
{{- define "vxc.memberRevision" -}}
{{- $metadata := include "vxc.podMetadata" (list . "member") | fromYaml -}}
{{ include "vxc.memberSpec" . | fromYaml | list $metadata | toJson | sha256sum | trunc 16 }}
{{- end -}}

{{/* The commands that keep the controller from replacing pods, and that let it continue. */}}
{{- define "vxc.pauseRollout" -}}
kubectl -n {{ .Release.Namespace }} patch statefulset {{ include "vxc.name" . }} -p '
{{- `{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}` }}'
{{- end -}}

{{- define "vxc.resumeRollout" -}}
kubectl -n {{ .Release.Namespace }} patch statefulset {{ include "vxc.name" . }} -p '{"spec":{"updateStrategy":null}}'
{{- end -}}
