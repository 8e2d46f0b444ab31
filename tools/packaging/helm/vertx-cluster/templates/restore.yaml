{{- /*
Restores the first member as a cluster of one. When the StatefulSet returns, the other members find it and join.
*/ -}}
{{- define "vxc.restoreJob" -}}
{{- $restore := .Values.restore -}}
{{- $name := include "vxc.name" . -}}
{{- $claim := or $restore.claim $restore.dataClaim -}}
# A survivor's data is locked until its pod has stopped, which takes up to 30 s. Three retries span 70 s.
backoffLimit: {{ if $restore.dataClaim }}3{{ else }}0{{ end }}
template:
  metadata: {{- include "vxc.podMetadata" (list . "restore") | nindent 4 }}
  spec:
    {{- include "vxc.pod" . | nindent 4 }}
    restartPolicy: Never
    {{- if $restore.dataClaim }}
    initContainers:
    - name: save
      {{- include "vxc.container" . | nindent 6 }}
      command: [vxc, snapshot, save, /tmp/survivor.snap, --data=/source]
      resources: {{ toJson .Values.resources }}
      volumeMounts:
      - {name: source, mountPath: /source, readOnly: true}
      - {name: tmp, mountPath: /tmp}
    {{- end }}
    containers:
    - name: restore
      {{- include "vxc.container" . | nindent 6 }}
      command: [vxc, snapshot, restore]
      args:
      {{- if $restore.dataClaim }}
      - /tmp/survivor.snap
      {{- else if $restore.claim }}
      - {{ print "/source/" $restore.file | quote }}
      {{- else }}
      - "-"
      {{- end }}
      - --data=/var/lib/vertx-cluster
      - --node-id=1
      - "--initial-cluster=1={{ include "vxc.advertise" . | replace "$(POD_NAME)" (print $name "-0") }}"
      - --output=json
      {{- if not $claim }}
      stdin: true
      stdinOnce: true
      {{- end }}
      resources: {{ toJson .Values.resources }}
      volumeMounts:
      - {name: data, mountPath: /var/lib/vertx-cluster}
      - {name: tmp, mountPath: /tmp}
      {{- if $restore.claim }}
      - {name: source, mountPath: /source, readOnly: true}
      {{- end }}
    volumes:
    - {name: data, persistentVolumeClaim: {claimName: {{ include "vxc.dataVolume" . }}-{{ $name }}-0}}
    - {name: tmp, emptyDir: {}}
    {{- with $claim }}
    - {name: source, persistentVolumeClaim: {claimName: {{ quote . }}}}
    {{- end }}
{{- end -}}

{{- /* Reads the source while the members still run. */}}
{{- define "vxc.restoreCheckJob" -}}
{{- $restore := .Values.restore -}}
{{- $claim := or $restore.claim $restore.dataClaim -}}
backoffLimit: 0
# A pod whose claim does not exist stays pending. Helm waits for five minutes.
activeDeadlineSeconds: 270
template:
  metadata: {{- include "vxc.podMetadata" (list . "restore-check") | nindent 4 }}
  spec:
    {{- include "vxc.pod" . | nindent 4 }}
    restartPolicy: Never
    {{- with regexFind (printf "%s-[0-9]+$" (include "vxc.name" .)) $claim }}
    # Only pods on the member's Kubernetes node can share its volume.
    affinity:
      podAffinity:
        preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector: {matchLabels: {statefulset.kubernetes.io/pod-name: {{ . }}}}
    {{- end }}
    containers:
    - name: check
      {{- include "vxc.container" . | nindent 6 }}
      {{- if $restore.claim }}
      command: [vxc, snapshot, verify, {{ print "/source/" $restore.file | quote }}]
      {{- else }}
      # A running member locks its data, so this shows only that the claim can be mounted.
      command: [vxc, version]
      {{- end }}
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {{ toJson .Values.resources.limits }}
      volumeMounts:
      - {name: source, mountPath: /source, readOnly: true}
      - {name: tmp, mountPath: /tmp}
    volumes:
    - {name: source, persistentVolumeClaim: {claimName: {{ quote $claim }}}}
    - {name: tmp, emptyDir: {}}
{{- end -}}

{{- /* Not empty unless the API server shows that no member is running. */}}
{{- define "vxc.mayHaveMembers" -}}
{{- if include "vxc.hasApiServer" . -}}
  {{- range (lookup "v1" "Pod" .Release.Namespace "").items -}}
    {{- if and (regexMatch (printf "^%s-[0-9]+$" (include "vxc.name" $)) .metadata.name)
               (eq (dig "status" "phase" "" .) "Running") }}true{{ end -}}
  {{- end -}}
{{- else -}}
true
{{- end -}}
{{- end -}}

{{- if and (or .Values.restore.claim .Values.restore.dataClaim) (include "vxc.mayHaveMembers" .) }}
{{- $job := include "vxc.restoreCheckJob" . }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "vxc.metadata" (list . (sha256sum $job | printf "-check-%.6s")) | nindent 2 }}
    app.kubernetes.io/component: restore-check
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec: {{- $job | nindent 2 }}
{{- end }}

{{- if include "vxc.restoring" . }}
{{- $job := include "vxc.restoreJob" . }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "vxc.dataVolume" . }}-{{ include "vxc.name" . }}-0
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "vxc.releaseLabels" . | nindent 4 }}
    app.kubernetes.io/component: restore
  # Once the restore values are removed, this claim holds the first member's data.
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    argocd.argoproj.io/compare-options: IgnoreExtraneous
spec: {{- include "vxc.claimSpec" .Values.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "vxc.metadata" (list . (sha256sum $job | printf "-restore-%.6s")) | nindent 2 }}
    app.kubernetes.io/component: restore
spec: {{- $job | nindent 2 }}
{{- end }}
