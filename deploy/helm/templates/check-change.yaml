{{- $v := include "okapi.values" . | fromJson }}
{{- if $v.changeCheck.enabled }}
{{- $name := print $v.name "-check" }}
{{- /* Where Helm sees the StatefulSet, _check-change.tpl has checked an upgrade already. */}}
{{- $hooks := lookup "apps/v1" "StatefulSet" .Release.Namespace $v.name | empty | ternary "pre-upgrade,pre-rollback" "pre-rollback" }}
{{- $hook := dict "helm.sh/hook" $hooks "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- $metadata := include "okapi.metadata" (dict "v" $v "name" $name "annotations" (merge (dict "helm.sh/hook-weight" "-101") $hook)) }}
{{- $mayStandAlone := and (not $v.restore.source) (ne (toString $v.config.standaloneEnabled) "false") }}
{{- $wanted := dict "name" $v.name "release" .Release.Name "chart" .Chart.Name "path" .Template.BasePath "size" $v.replicaCount "firstId" $v.minServerId "mayStandAlone" $mayStandAlone "hasLogVolume" (not (empty $v.dataLogDir)) }}
{{- $_ := merge $wanted (dict "headless" $v.headless "app" (get $v.selector "app.kubernetes.io/name") "mayBeSecond" (or $v.fullnameOverride $v.restore.source | empty | not)) }}
apiVersion: v1
kind: ServiceAccount
{{ $metadata }}
{{- /* A cluster can have its credentials for the registry in the account of the members. */}}
{{- include "okapi.fields" (pick (lookup "v1" "ServiceAccount" .Release.Namespace ($v.serviceAccount.name | default "default")) "imagePullSecrets") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
{{ $metadata }}
rules:
  - { apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [list] }
  - { apiGroups: [""], resources: [configmaps], resourceNames: [{{ $v.name }}-ensemble], verbs: [list] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
{{ $metadata }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name }} }
---
apiVersion: batch/v1
kind: Job
{{ include "okapi.metadata" (dict "v" $v "name" $name "annotations" (merge (dict "helm.sh/hook-weight" "-100" "helm.sh/hook-output-log-policy" "hook-failed") $hook)) }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 600
  template:
    {{- /* The proxy of a service mesh would keep the Job from ending. */}}
    {{- include "okapi.podMetadata" (list $v (merge (dict "sidecar.istio.io/inject" "false") $v.jobSelector)) | nindent 4 }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "okapi.jobFields" $v | nindent 6 }}
      containers:
        - name: check
          {{- include "okapi.containerFields" $v | nindent 10 }}
          command: [node, --input-type=module, --eval]
          args:
            - {{ .Files.Get "scripts/check-change.mjs" | toYaml | indent 12 | trim }}
          env:
            - { name: WANTED, value: {{ toJson $wanted | quote }} }
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          resources: {{ toJson $v.jobResources }}
          terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
