{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.restore.source }}
{{- $pod := include "okapi.restorePod" (list . $v) }}
apiVersion: batch/v1
kind: Job
{{- /* A Job cannot change, so another pod gives it another name. Beside a quorum, it does nothing. */}}
{{- $name := printf "%s-%s" (include "okapi.shortName" (print $v.name "-restore")) (sha256sum $pod | trunc 6) }}
{{ include "okapi.metadata" (dict "v" $v "name" $name "labels" $v.restore.selector) }}
spec:
  template: {{- $pod | nindent 4 }}
{{- end }}
