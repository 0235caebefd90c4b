{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.usesApi }}
{{- $name := print $v.name "-members" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
rules:
  {{- if not $v.staticBy }}
  - { apiGroups: [apps], resources: [statefulsets/scale], resourceNames: [{{ quote $v.name }}], verbs: [get] }
  {{- end }}
  {{- if $v.checksName }}
  - { apiGroups: [""], resources: [persistentvolumeclaims], resourceNames: [data-{{ .Release.Name }}-0], verbs: [get] }
  {{- end }}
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
