{{- $v := include "okapi.values" . | fromJson }}
{{- $annotations := dict "okapi/chart" .Chart.Name "okapi/path" .Template.BasePath }}
{{- with $v.restore.request }}{{ $_ := set $annotations "okapi/restore" . }}{{ end }}
{{- $secrets := pick $v "tls" "peer" "jaas" "token" }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $v.name }}
{{- $mounts := list (dict "name" "data" "mountPath" "/data") }}
{{- if $v.dataLogDir }}{{ $mounts = append $mounts (dict "name" "data-log" "mountPath" "/datalog") }}{{ end }}
apiVersion: apps/v1
kind: StatefulSet
{{ include "okapi.metadata" (dict "v" $v "annotations" $annotations) }}
spec:
  serviceName: {{ $v.headless }}
  replicas: {{ $v.replicaCount }}
  # One member alone does not become ready, so the others must not wait for it.
  podManagementPolicy: Parallel
  revisionHistoryLimit: {{ $v.revisionHistoryLimit }}
  {{- /*
  With this type but no partition, Kubernetes recreates a deleted pod from the old revision until the
  rollout reaches it. Without a quorum it never does, so neither recovery.pod nor a fix would apply.
  */}}
  {{- if eq (toString $v.updateStrategy.type) "RollingUpdate" }}
  {{- $_ := merge $v.updateStrategy (dict "rollingUpdate" (dict "partition" 0)) }}
  {{- end }}
  {{- with include "okapi.fields" (pick $v "updateStrategy" "minReadySeconds") }}
  {{- trim . | nindent 2 }}
  {{- end }}
  selector:
    matchLabels: {{- toYaml $v.selector | nindent 6 }}
  template:
    {{- $client := empty $v.restore.source | ternary dict (include "okapi.clientAnnotation" $v | fromYaml) }}
    {{- include "okapi.podMetadata" (list $v $v.selector $client) | nindent 4 }}
    spec:
      terminationGracePeriodSeconds: {{ $v.terminationGracePeriodSeconds }}
      {{- include "okapi.account" $v | nindent 6 }}
      {{- include "okapi.podFields" $v | nindent 6 }}
      {{- include "okapi.placement" $v | nindent 6 }}
      {{- if or $v.initContainers $v.restore.source }}
      initContainers:
        {{- with $v.initContainers }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
        {{- if $v.restore.source }}
        {{- include "okapi.restoreContainer" (list . $v $mounts) | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: okapi
          {{- include "okapi.containerFields" $v | nindent 10 }}
          {{- if $v.recovery.pod }}
          {{- include "okapi.recoveryCommand" $v | nindent 10 }}
          {{- end }}
          env:
            {{- include "okapi.variables" $v | nindent 12 }}
            {{- with $v.extraEnvVars }}
            {{- tpl (toYaml .) $ | nindent 12 }}
            {{- end }}
          {{- if or $v.extraEnvVarsCM $v.extraEnvVarsSecret }}
          envFrom:
            {{- with $v.extraEnvVarsCM }}
            - configMapRef: { name: {{ tpl . $ | quote }} }
            {{- end }}
            {{- with $v.extraEnvVarsSecret }}
            - secretRef: { name: {{ tpl . $ | quote }} }
            {{- end }}
          {{- end }}
          ports:
            {{- if $v.hasPlainPort }}
            - { name: client, containerPort: 2181 }
            {{- end }}
            {{- if $v.tls.secret }}
            - { name: secure, containerPort: 2281 }
            {{- end }}
            {{- if $v.hasMetricsPort }}
            - { name: metrics, containerPort: 7000 }
            {{- end }}
            - { name: quorum, containerPort: 2888 }
            - { name: election, containerPort: 3888 }
          {{- range $probe, $path := dict "startupProbe" "/livez" "livenessProbe" "/livez" "readinessProbe" "/readyz" }}
          {{- /* The other probes would kill the pod that has no server. */}}
          {{- if and (get $v $probe).enabled (or (not $v.recovery.pod) (eq $probe "readinessProbe")) }}
          {{ $probe }}:
            httpGet: { path: {{ $path }}, port: {{ ternary "client" "metrics" $v.hasPlainPort }} }
            {{- omit (get $v $probe) "enabled" | toYaml | nindent 12 }}
            {{- /* A member that hangs does not need the time of a removal. */}}
            {{- if and (eq $probe "livenessProbe") (gt (int $v.terminationGracePeriodSeconds) 60) }}
            terminationGracePeriodSeconds: 60
            {{- end }}
          {{- end }}
          {{- end }}
          {{- with $v.resources }}
          resources: {{- toYaml . | nindent 12 }}
          {{- end }}
          volumeMounts:
            {{- toYaml $mounts | nindent 12 }}
            {{- include "okapi.mounts" $secrets | nindent 12 }}
            {{- if $v.hasLiveKeys }}
            - { name: okapi-settings, mountPath: /okapi-settings, readOnly: true }
            {{- end }}
            {{- if not (or $v.staticBy (contains "/secrets/kubernetes.io/serviceaccount" (toJson $v.extraVolumeMounts))) }}
            {{- include "okapi.apiMount" . | nindent 12 }}
            {{- end }}
            {{- with $v.extraVolumeMounts }}
            {{- tpl (toYaml .) $ | nindent 12 }}
            {{- end }}
        {{- with $v.sidecars }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
      volumes:
        {{- if $v.restore.source }}
        {{- include "okapi.clientVolume" . | nindent 8 }}
        {{- end }}
        {{- include "okapi.volumes" $secrets | nindent 8 }}
        {{- if $v.hasLiveKeys }}
        - { name: okapi-settings, configMap: { name: {{ $v.name }}-settings } }
        {{- end }}
        {{- if not $v.persistence.enabled }}
        {{- range $mounts }}
        - { name: {{ .name }}, emptyDir: {} }
        {{- end }}
        {{- end }}
        {{- if not $v.staticBy }}
        {{- include "okapi.apiVolume" . | nindent 8 }}
        {{- end }}
        {{- with $v.extraVolumes }}
        {{- tpl (toYaml .) $ | nindent 8 }}
        {{- end }}
  {{- if $v.persistence.enabled }}
  {{- /* Kubernetes refuses a change of the claims, so a global class is only for new ones. */}}
  {{- range dig "spec" "volumeClaimTemplates" list $installed }}
  {{- if not (hasKey .spec "storageClassName") }}{{ $v = omit $v "global" }}{{ end }}
  {{- end }}
  volumeClaimTemplates:
    {{- range $mounts }}
    {{- $volume := $v.persistence }}
    {{- if eq .name "data-log" }}
    {{- $volume = merge dict $volume.dataLogDir (pick $volume "storageClass" "accessModes") }}
    {{- end }}
    - metadata:
        {{- include "okapi.fields" (merge (pick . "name") (pick $v.persistence "labels" "annotations")) | trim | nindent 8 }}
      spec: {{- include "okapi.claim" (list $v $volume) | nindent 8 }}
    {{- end }}
  {{- end }}
