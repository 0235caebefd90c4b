{{- range (include "okapi.values" . | fromJson).extraDeploy }}
{{- range regexSplit "(?m)^---" (tpl (kindIs "string" . | ternary . (toYaml .)) $) -1 }}
{{- $object := fromYaml . }}
---
{{- /* Kubernetes ignores the namespace of an object that cannot have one. */}}
{{ if and $object.metadata (not $object.metadata.namespace) }}
{{- $_ := set $object.metadata "namespace" $.Release.Namespace }}
{{- toYaml $object }}
{{- else }}{{ . }}{{ end }}
{{- end }}
{{- end }}
