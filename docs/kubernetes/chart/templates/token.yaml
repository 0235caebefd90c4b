{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.token.isRandom }}
apiVersion: v1
kind: Secret
{{ include "okapi.metadata" (dict "v" $v "name" $v.token.secret) }}
data:
  {{ $v.token.key }}: {{ lookup "v1" "Secret" $v.namespace $v.token.secret | dig "data" $v.token.key (randAlphaNum 43 | b64enc) }}
{{- else if $v.token.items }}
# An account without rights. The cluster generates its token, so no manifest contains a secret.
apiVersion: v1
kind: ServiceAccount
{{ include "okapi.metadata" (dict "v" $v "name" $v.token.secret) }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: Secret
{{ include "okapi.metadata" (dict "v" $v "name" $v.token.secret "annotations" (dict "kubernetes.io/service-account.name" $v.token.secret)) }}
type: kubernetes.io/service-account-token
{{- end }}
