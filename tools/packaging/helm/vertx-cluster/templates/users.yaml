{{- define "vxc.usersScript" -}}
{{- range $user, $settings := .Values.users -}}
user set {{ $user }} --create --certificate {{ $settings.certificate | default $user | squote }}
{{- range $settings.grants }} --grant {{ squote . }}{{ end }}
{{ end -}}
{{- if .Values.prometheus.enabled -}}
user set monitor.vxc.internal --create --certificate {{ squote .Values.tls.monitor.name }} --grant monitor
{{ end -}}
{{- end -}}

{{- define "vxc.usersJob" -}}
# Each attempt waits up to five minutes for a primary, and volumes can take long to provision.
backoffLimit: 100
template:
  metadata: {{- include "vxc.podMetadata" (list . "users") | nindent 4 }}
  spec:
    {{- include "vxc.pod" . | nindent 4 }}
    restartPolicy: OnFailure
    containers:
    - name: vxc
      {{- include "vxc.container" . | nindent 6 }}
      command: [vxc, shell, --timeout=5m, /etc/vertx-cluster/users/script]
      env: {{- include "vxc.adminEnvironment" . | nindent 6 }}
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {memory: 64Mi}
      volumeMounts:
      - {name: admin, mountPath: /etc/vertx-cluster/admin, readOnly: true}
      - {name: users, mountPath: /etc/vertx-cluster/users, readOnly: true}
    volumes:
    - name: admin
      secret: {secretName: {{ include "vxc.tlsSecret" (list . "admin") }}, defaultMode: 288}
    - name: users
      configMap: {name: {{ include "vxc.name" . }}-users}
{{- end -}}

{{- $script := include "vxc.usersScript" . }}
{{- if and $script (not (include "vxc.restoring" .)) }}
{{- $job := include "vxc.usersJob" . }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "vxc.metadata" (list . "-users") | nindent 2 }}
data:
  script: {{ quote $script }}
  # For the notes of the next upgrade.
  names: {{ keys .Values.users | sortAlpha | join " " | quote }}
---
# A Job is immutable and runs once, so its name changes with its contents.
apiVersion: batch/v1
kind: Job
metadata: {{- include "vxc.metadata" (list . (print $script $job | sha256sum | printf "-users-%.6s")) | nindent 2 }}
spec: {{- $job | nindent 2 }}
{{- end }}
