{{- /*
The name of the Service and of the StatefulSet. A chart that depends on this one writes
{{ include "okapi.fullname" .Subcharts.okapi }}.
*/}}
{{- define "okapi.fullname" -}}
{{- $name := .Release.Name }}
{{- if .Values.fullnameOverride }}
{{- $name = .Values.fullnameOverride }}
{{- else if or .Values.nameOverride (not .Chart.IsRoot) }}
{{- $app := .Values.nameOverride | default .Chart.Name }}
{{- /* A dependency that was installed under the bare name keeps it, since its volumes have it. */}}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | default (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-ensemble")) }}
{{- $isOwn := eq (dig "metadata" "labels" "app.kubernetes.io/name" "" $installed) $app }}
{{- /* The rule of Bitnami's chart, by which the charts of applications compose the name. */}}
{{- $isNamed := and (not .Chart.IsRoot) (eq .Chart.Name "zookeeper") (contains $app $name) }}
{{- if not $isOwn }}
{{- if not $isNamed }}{{ $name = printf "%s-%s" $name $app | lower | replace "_" "-" }}{{ end }}
{{- $name = include "okapi.shortName" $name }}
{{- end }}
{{- end }}
{{- $name }}
{{- end }}

{{- /* Kubernetes appends 11 characters to the names of StatefulSets and CronJobs, and allows 63. */}}
{{- define "okapi.shortName" -}}
{{- if gt (len .) 52 }}{{ trunc 43 . }}-{{ sha256sum . | trunc 8 }}{{ else }}{{ . }}{{ end }}
{{- end }}

{{- /* The address for clients, such as shop-okapi.default:2181; also for a dependent chart. */}}
{{- define "okapi.connectString" -}}
{{- $v := include "okapi.values" . | fromJson }}
{{- $v.name }}.{{ .Release.Namespace }}:{{ ternary $v.service.ports.client $v.service.ports.tls (empty $v.tls.secret) }}
{{- end }}

{{- /* `metadata` of an object. Takes the values, and any of name, namespace, labels, annotations. */}}
{{- define "okapi.metadata" -}}
metadata:
  name: {{ .name | default .v.name }}
  namespace: {{ .namespace | default .v.namespace | quote }}
  labels: {{- merge dict (.labels | default dict) .v.selector .v.commonLabels | toYaml | nindent 4 }}
  {{- with merge dict (.annotations | default dict) .v.commonAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{- /* Annotations of an object that outlives the release. */}}
{{- define "okapi.kept" -}}
helm.sh/resource-policy: keep
argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{- /* The fields of a map that are not empty, as YAML. */}}
{{- define "okapi.fields" -}}
{{- range $key, $value := . }}
{{- if $value }}
{{ dict $key $value | toYaml }}
{{- end }}
{{- end }}
{{- end }}
