{{- $v := include "okapi.values" . | fromJson }}
{{- $secrets := pick $v "tls" "jaas" }}
{{- $hook := dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation" }}
apiVersion: v1
kind: Pod
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-test") "labels" (merge dict $v.jobSelector $v.podLabels) "annotations" (merge $hook $v.podAnnotations)) }}
spec:
  {{- include "okapi.account" $v | nindent 2 }}
  {{- include "okapi.jobFields" $v | nindent 2 }}
  activeDeadlineSeconds: 120
  containers:
    - name: test
      {{- include "okapi.containerFields" $v | nindent 6 }}
      command: [bash, -c]
      args:
        - {{ .Files.Get "scripts/test.sh" | toYaml | indent 8 | trim }}
      env:
        - { name: CLIENT_CONFIG, value: {{ include "okapi.clientConfig" $v | trim | quote }} }
        - { name: JAAS_FILE, value: "{{ if $v.jaas.secret }}/secrets/jaas/{{ $v.jaas.key }}{{ end }}" }
      resources: {{ toJson $v.jobResources }}
      volumeMounts: {{- include "okapi.mounts" $secrets | nindent 8 }}
  volumes: {{- include "okapi.volumes" $secrets | nindent 4 }}
