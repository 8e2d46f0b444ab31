{{- /*
Without an API server, the chart cannot know which Secrets exist, so it renders none. A Job creates the missing ones
with `vxc cert provision`. Argo CD runs these hooks before it applies or prunes anything; kubectl applies them like
other objects, and the pods wait for their Secrets.
*/ -}}

{{- /* Not empty if the release has this Job. */}}
{{- define "vxc.provisioning" -}}
{{ if not (or (include "vxc.hasApiServer" .) (and .Values.clusterSecret .Values.tls.node.secret)) }}true{{ end }}
{{- end -}}

{{- /* See tools/vxc/kubernetes/provision.h. The annotations keep every tool from pruning what it has not rendered. */}}
{{- define "vxc.secretsPlan" -}}
{{- $name := include "vxc.name" . }}
{{- $authorities := list }}
{{- $certificates := dict }}
{{- if not .Values.tls.node.secret }}
  {{- range .Values.tls.authorities }}
    {{- $authorities = append $authorities (print $name "-ca-" .) }}
  {{- end }}
  {{- range $suffix, $subject := include "vxc.subjects" . | fromJson }}
    {{- $_ := set $certificates (print $name "-" $suffix) $subject }}
  {{- end }}
{{- end }}
{{- toJson (dict
    "namespace" .Release.Namespace
    "labels" (dict "app.kubernetes.io/name" .Chart.Name "app.kubernetes.io/instance" .Release.Name)
    "annotations" (dict
        "helm.sh/resource-policy" "keep"
        "argocd.argoproj.io/sync-options" "Prune=false,Delete=false"
        "argocd.argoproj.io/compare-options" "IgnoreExtraneous"
        "kubectl.kubernetes.io/last-applied-configuration" nil)
    "cluster" (empty .Values.clusterSecret | ternary (print $name "-cluster") "")
    "authorities" $authorities
    "certificates" (omit $certificates (print $name "-node"))
    "node" (pick $certificates (print $name "-node"))) }}
{{- end -}}

{{- define "vxc.secretsJob" -}}
backoffLimit: 4
# Once the Job is gone, the next `kubectl apply` runs it again, which recreates a deleted Secret.
ttlSecondsAfterFinished: 600
template:
  metadata: {{- include "vxc.podMetadata" (list . "secrets") | nindent 4 }}
  spec:
    {{- include "vxc.pod" . | fromYaml | merge (dict "automountServiceAccountToken" true) | toYaml | nindent 4 }}
    serviceAccountName: {{ include "vxc.name" . }}-secrets
    restartPolicy: Never
    containers:
    - name: vxc
      {{- include "vxc.container" . | nindent 6 }}
      command: [vxc, cert, provision, /var/run/secrets/kubernetes.io/serviceaccount]
      args: [{{ include "vxc.secretsPlan" . | quote }}]
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {memory: 128Mi}
{{- end -}}

{{- /* A Job is immutable, so its name changes with its contents. */}}
{{- define "vxc.secretsJobName" -}}
{{ include "vxc.name" . }}{{ include "vxc.secretsJob" . | sha256sum | printf "-secrets-%.6s" }}
{{- end -}}

{{- /* (list ROOT SUFFIX WEIGHT) */}}
{{- define "vxc.secretsHook" -}}
{{ include "vxc.metadata" (initial .) }}
  app.kubernetes.io/component: secrets
annotations:
  helm.sh/hook: pre-install,pre-upgrade
  helm.sh/hook-weight: {{ last . | quote }}
  helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end -}}

{{- if include "vxc.provisioning" . }}
{{- $name := include "vxc.name" . }}
{{- $plan := include "vxc.secretsPlan" . | fromJson }}
apiVersion: v1
kind: ServiceAccount
metadata: {{- include "vxc.secretsHook" (list . "-secrets" -2) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- include "vxc.secretsHook" (list . "-secrets" -2) | nindent 2 }}
rules:
# Kubernetes cannot limit `create` to names.
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, patch]
  resourceNames:
  {{- range concat (list $plan.cluster) $plan.authorities (keys $plan.certificates $plan.node) | compact | sortAlpha }}
  - {{ . }}
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- include "vxc.secretsHook" (list . "-secrets" -2) | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}-secrets}
subjects: [{kind: ServiceAccount, name: {{ $name }}-secrets, namespace: {{ quote .Release.Namespace }}}]
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "vxc.secretsHook" (list . (include "vxc.secretsJobName" . | trimPrefix $name) -1) | nindent 2 }}
spec: {{- include "vxc.secretsJob" . | nindent 2 }}
{{- end }}
