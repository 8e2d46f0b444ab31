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
      - --initial-cluster=1={{ $name }}-0{{ include "vxc.addressSuffix" . }}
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

{{- if include "vxc.restoring" . }}
{{- $job := include "vxc.restoreJob" . }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "vxc.dataVolume" . }}-{{ include "vxc.name" . }}-0
  namespace: {{ quote .Release.Namespace }}
  labels:
    {{- include "vxc.releaseLabels" . | nindent 4 }}
    app.kubernetes.io/component: restore
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "vxc.claimSpec" .Values.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  {{- include "vxc.metadata" (list . (sha256sum $job | printf "-restore-%.6s")) | nindent 2 }}
    app.kubernetes.io/component: restore
spec: {{- $job | nindent 2 }}
{{- end }}
