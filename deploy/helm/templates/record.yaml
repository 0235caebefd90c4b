{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.persistence.enabled }}
# Stays with the claims, for the next installation. Their number can include removed members.
apiVersion: v1
kind: ConfigMap
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-ensemble") "annotations" (include "okapi.kept" . | fromYaml)) }}
data:
  replicaCount: {{ quote $v.replicaCount }}
{{- end }}
