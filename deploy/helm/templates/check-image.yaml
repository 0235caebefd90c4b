{{- $v := include "okapi.values" . | fromJson }}
{{- if and $v.changeCheck.enabled (or (not $v.staticBy) $v.backup.enabled $v.restore.source) }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" "helm.sh/hook-output-log-policy" "hook-failed" }}
# A pinned earlier image would stop a member, or the backups. A tag or digest does not show its age.
apiVersion: batch/v1
kind: Job
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-image") "annotations" $hook) }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  ttlSecondsAfterFinished: 600
  template:
    {{- include "okapi.podMetadata" (list $v (merge (dict "sidecar.istio.io/inject" "false") $v.jobSelector)) | nindent 4 }}
    spec:
      {{- /* A hook runs before this upgrade creates an account. */}}
      {{- if or (not $v.serviceAccount.create) (lookup "v1" "ServiceAccount" .Release.Namespace ($v.serviceAccount.name | default $v.name)) }}
      {{- include "okapi.account" $v | nindent 6 }}
      {{- end }}
      {{- include "okapi.jobFields" $v | nindent 6 }}
      containers:
        - name: check
          {{- include "okapi.containerFields" $v | nindent 10 }}
          command: [bash, -c]
          args:
            - '[[ $(okapi restore --help) = *--join* ]] || { echo "$REFUSAL" >&2; exit 1; }'
          env:
            - name: REFUSAL
              value: "cannot upgrade with {{ $v.image.name }}: the image is older than the chart; upgrade both together, or set staticMembers=true and do without backups. Nothing was changed."
          resources: {{ toJson $v.jobResources }}
          terminationMessagePolicy: FallbackToLogsOnError
{{- end }}
