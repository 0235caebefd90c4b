{{- range (include "okapi.values" . | fromJson).extraDeploy }}
---
{{ tpl (kindIs "string" . | ternary . (toYaml .)) $ }}
{{- end }}
