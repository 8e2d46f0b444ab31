{{- /*
Generated Secrets. Each is created once and then copied from the API server. Like the volumes, they outlive the release.
Without an API server, provision.yaml creates the same Secrets instead.
*/ -}}

{{- /* A JSON object with the suffix of each generated certificate's Secret, and the name in that certificate. */}}
{{- define "vxc.subjects" -}}
{{- $tls := .Values.tls }}
{{- $subjects := dict "node" $tls.node.name "admin" $tls.admin.name }}
{{- if .Values.prometheus.enabled }}
  {{- $_ := set $subjects "monitor" $tls.monitor.name }}
{{- end }}
{{- range $user, $settings := .Values.users }}
  {{- if not $settings.certificate }}
    {{- $_ := set $subjects (print "user-" $user) $user }}
  {{- end }}
{{- end }}
{{- toJson $subjects }}
{{- end }}

{{- if include "vxc.hasApiServer" . }}
{{- $name := include "vxc.name" . }}
{{- $tls := .Values.tls }}
{{- /* As for `vxc cert`. */}}
{{- $validityDays := 3650 }}

{{- if not .Values.clusterSecret }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "vxc.metadata" (list . "-cluster") | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
{{- $old := lookup "v1" "Secret" .Release.Namespace (print $name "-cluster") }}
data: {{ $old.data | default (dict "secret" (randAlphaNum 48 | b64enc)) | toJson }}
{{- end }}

{{- if not $tls.node.secret }}
{{- $issuer := dict }}
{{- $trusted := "" }}
{{- $fingerprints := list }}
{{- range $tls.authorities }}
  {{- $data := (lookup "v1" "Secret" $.Release.Namespace (print $name "-ca-" .)).data }}
  {{- if not $data }}
    {{- $ca := genCA (print "vertx-cluster CA " . " " (randAlphaNum 8)) $validityDays }}
    {{- $data = dict "tls.crt" (b64enc $ca.Cert) "tls.key" (b64enc $ca.Key) }}
  {{- end }}
  {{- $issuer = $issuer | default (buildCustomCert (get $data "tls.crt") (get $data "tls.key")) }}
  {{- $trusted = print $trusted (get $data "tls.crt" | b64dec) }}
  {{- $fingerprints = append $fingerprints (get $data "tls.crt" | sha256sum) }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "vxc.metadata" (list $ (print "-ca-" .)) | nindent 2 }}
  annotations: {helm.sh/resource-policy: keep}
type: kubernetes.io/tls
immutable: true
data: {{ toJson $data }}
{{- end }}

{{- /* Pods see new files at different times, so the old and the new certificates must trust each other. */}}
{{- with lookup "v1" "Secret" .Release.Namespace (print $name "-node") }}
  {{- $oldIssuer := dig "annotations" "vertx-cluster/issuer" "" .metadata }}
  {{- if not (and (has $oldIssuer $fingerprints) (contains $issuer.Cert (get .data "ca.crt" | b64dec))) }}
    {{- fail (printf "the certificate in the Secret %s-node and tls.authorities=%v do not trust each other: %s" $name
        $tls.authorities "change the list one step at a time (see Rotate the CA in docs/operators/kubernetes.md)") }}
  {{- end }}
{{- end }}

{{- range $suffix, $subject := include "vxc.subjects" . | fromJson }}
  {{- $old := lookup "v1" "Secret" $.Release.Namespace (print $name "-" $suffix) }}
  {{- $data := $old.data }}
  {{- if or (ne (dig "metadata" "annotations" "vertx-cluster/issuer" "" $old) (first $fingerprints))
            (ne (dig "metadata" "annotations" "vertx-cluster/subject" "" $old) $subject) }}
    {{- $new := genSignedCert $subject nil (list $subject) $validityDays $issuer }}
    {{- $data = dict "tls.crt" (b64enc $new.Cert) "tls.key" (b64enc $new.Key) }}
  {{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  {{- include "vxc.metadata" (list $ (print "-" $suffix)) | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    vertx-cluster/issuer: {{ first $fingerprints | quote }}
    vertx-cluster/subject: {{ quote $subject }}
type: kubernetes.io/tls
data: {{ set $data "ca.crt" (b64enc $trusted) | toJson }}
{{- end }}
{{- end }}
{{- end }}
