{{/*
The name of the StatefulSet and the Service, and the prefix of all other names. It is a DNS label of at most 47
characters, which leaves room for the suffixes of Jobs within 63. A hash keeps altered names distinct.
*/}}
{{- define "vxc.name" -}}
{{- $name := contains .Chart.Name .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) -}}
{{- if regexMatch "^[a-z][-a-z0-9]{0,46}$" $name -}}
{{ $name }}
{{- else -}}
vxc-{{ regexReplaceAll "[._]" (lower $name) "-" | trunc 34 | trimAll "-" }}-{{ sha256sum $name | trunc 8 }}
{{- end -}}
{{- end -}}

{{/* Labels that never change, because selectors and claim templates are immutable. */}}
{{- define "vxc.releaseLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "vxc.memberLabels" -}}
{{ include "vxc.releaseLabels" . }}
app.kubernetes.io/component: member
{{- end -}}

{{/* (list ROOT SUFFIX): the name, namespace and labels of an object. */}}
{{- define "vxc.metadata" -}}
{{- $ := first . -}}
name: {{ include "vxc.name" $ }}{{ last . }}
namespace: {{ $.Release.Namespace | quote }}
labels:
  {{- include "vxc.releaseLabels" $ | nindent 2 }}
  app.kubernetes.io/version: {{ $.Chart.AppVersion | quote }}
  app.kubernetes.io/managed-by: {{ $.Release.Service }}
{{- end -}}

{{/* What follows a pod's name in its address. */}}
{{- define "vxc.addressSuffix" -}}
.{{ include "vxc.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}:7400
{{- end -}}

{{- define "vxc.endpoints" -}}
{{- range $i := until (int .Values.replicas) -}}
{{ if $i }},{{ end }}{{ include "vxc.name" $ }}-{{ $i }}{{ include "vxc.addressSuffix" $ }}
{{- end -}}
{{- end -}}

{{/* The address of the pod $(POD_NAME) in the member list. */}}
{{- define "vxc.advertise" -}}
{{ .Values.advertise | default (print "$(POD_NAME)" (include "vxc.addressSuffix" .)) }}
{{- end -}}

{{/* Not empty if `lookup` works. It does not for `helm template` and Argo CD, where even a list has no fields. */}}
{{- define "vxc.hasApiServer" -}}
{{ if lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}true{{ end }}
{{- end -}}

{{- define "vxc.dataVolume" -}}
data-{{ int .Values.storage.generation }}
{{- end -}}

{{- define "vxc.backupVolume" -}}
backups-{{ int .Values.storage.generation }}
{{- end -}}

{{/* Not empty if the release has data volumes of any generation. */}}
{{- define "vxc.hasVolumes" -}}
{{- range (lookup "v1" "PersistentVolumeClaim" .Release.Namespace "").items -}}
  {{- if regexMatch (printf "^data-[0-9]+-%s-[0-9]+$" (include "vxc.name" $)) .metadata.name }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/*
The state quota that docs/operators/tuning.md gives for the default memory and volume, or nothing. An upgrade must not
lower the quota, because the data may already exceed it. So there is none for other sizes, which is all that Argo CD
can see, or for existing volumes, unless the Service records that they already have it.
*/}}
{{- define "vxc.defaultQuota" -}}
{{- $name := include "vxc.name" . -}}
{{- $applies := and (eq .Values.storage.size "20Gi") (eq (toString .Values.resources.limits.memory) "1Gi")
    (not (hasKey (.Values.config | default dict) "state-quota")) -}}
{{- $service := lookup "v1" "Service" .Release.Namespace $name -}}
{{- if not (dig "metadata" "annotations" "vertx-cluster/default-quota" "" $service) -}}
  {{- $applies = and $applies (not (include "vxc.hasVolumes" .)) -}}
  {{- /* A standby site or a restore receives existing data too. */ -}}
  {{- $applies = and $applies (not .Values.standby) (not (include "vxc.restoring" .)) -}}
{{- end -}}
{{ if $applies }}5G{{ end }}
{{- end -}}

{{/* Not empty while the release restores a snapshot. */}}
{{- define "vxc.restoring" -}}
{{ or .Values.restore.file .Values.restore.dataClaim }}
{{- end -}}

{{/* (list ROOT ROLE): the Secret with the certificate of node, admin or monitor. */}}
{{- define "vxc.tlsSecret" -}}
{{- $ := first . -}}
{{ (get $.Values.tls (last .)).secret | default (printf "%s-%s" (include "vxc.name" $) (last .)) | quote }}
{{- end -}}

{{/* The spec of a volume claim, from the values `storage` or `backup`. */}}
{{- define "vxc.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ .size }}}}
{{- with .class }}
storageClassName: {{ quote . }}
{{- end }}
{{- end -}}

{{/* (list ROOT COMPONENT): the metadata of a pod. */}}
{{- define "vxc.podMetadata" -}}
{{- $ := first . -}}
{{- $labels := include "vxc.releaseLabels" $ | fromYaml | merge (dict "app.kubernetes.io/component" (last .)) -}}
labels: {{- merge $labels $.Values.podLabels | toYaml | nindent 2 }}
annotations: {{- toYaml $.Values.podAnnotations | nindent 2 }}
{{- end -}}

{{/* What all pods share. A Service named vertx-cluster would set VERTX_CLUSTER_PORT through service links. */}}
{{- define "vxc.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
- name: {{ quote . }}
{{- end }}
{{- end }}
{{- range $key, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end -}}

{{/* What all containers share. */}}
{{- define "vxc.container" -}}
{{- $repository := required "image.repository is not set: push the image to your registry and name it here"
    .Values.image.repository -}}
image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* The variables with which vxc connects as the administrator. */}}
{{- define "vxc.adminEnvironment" -}}
- {name: VERTX_CLUSTER_ENDPOINTS, value: {{ include "vxc.endpoints" . | quote }}}
- {name: VERTX_CLUSTER_CLIENT_TLS, value: /etc/vertx-cluster/admin}
- {name: VERTX_CLUSTER_TLS_NAME, value: {{ quote .Values.tls.node.name }}}
{{- end -}}
