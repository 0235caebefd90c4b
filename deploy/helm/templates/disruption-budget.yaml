{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.pdb.create }}
{{- $limit := dict }}
{{- range $key, $value := omit $v.pdb "create" }}
{{- if toString $value }}{{ $_ := set $limit $key $value }}{{ end }}
{{- end }}
{{- if gt (len $limit) 1 }}
{{- fail "pdb.minAvailable contradicts pdb.maxUnavailable: a budget has one limit; remove the other" }}
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
{{ include "okapi.metadata" (dict "v" $v) }}
spec:
  {{ $limit | default (dict "maxUnavailable" 1) | toYaml }}
  selector:
    matchLabels: {{- toYaml $v.selector | nindent 6 }}
{{- end }}
