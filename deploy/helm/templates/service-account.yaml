{{- $v := include "okapi.values" . | fromJson }}
{{- with $v.serviceAccount }}
{{- if .create }}
apiVersion: v1
kind: ServiceAccount
{{ include "okapi.metadata" (dict "v" $v "name" .name "annotations" .annotations) }}
automountServiceAccountToken: {{ .automountServiceAccountToken }}
{{- end }}
{{- end }}
