{{- $v := include "okapi.values" . | fromJson }}
{{- if not $v.staticBy }}
{{- $name := print $v.name "-members" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
rules:
  - { apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ quote $v.name }}], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  {{- /* A new account would lack the pull secrets and cloud roles of the default one. */}}
  - kind: ServiceAccount
    name: {{ (include "okapi.account" $v | fromYaml).serviceAccountName | default "default" | quote }}
    namespace: {{ quote $v.namespace }}
{{- end }}
