{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.persistence.enabled }}
# Stays with the claims, and tells the next installation whether they have stored the members.
apiVersion: v1
kind: ConfigMap
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-ensemble") "annotations" (include "okapi.kept" . | fromYaml)) }}
data:
  {{- if $v.staticBy }}
  replicaCount: {{ quote $v.replicaCount }}
  {{- else }}
  members: declared
  {{- end }}
{{- end }}
