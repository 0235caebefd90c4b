{{- /*
The values as all other templates use them, as JSON: with defaults, under the names of values.yaml,
and with what follows from them, such as `name`.
*/}}
{{- define "okapi.values" -}}
{{- /* Git for Windows writes a link as a file with one line, and some archives omit it. */}}
{{- range list "values.yaml" "okapi-alerts.yml" "okapi-dashboard.json" }}
{{- if not ($.Files.Get (print "copies/" .) | contains "\n") }}
{{- fail (printf "cannot read copies/%s: this copy of the chart has lost its symbolic links; run `node scripts/links.js copy` in the clone, or clone with `git clone -c core.symlinks=true`" .) }}
{{- end }}
{{- end }}
{{- $defaults := .Files.Get "copies/values.yaml" | fromYaml }}
{{- $given := deepCopy .Values | toJson | fromJson }}

{{- /* `helm upgrade --reuse-values` omits the defaults of newer values. */}}
{{- $v := omit (deepCopy $defaults) "resources" }}
{{- $_ := set $v "config" dict }}
{{- $hasDefaults := and (hasKey $given "changeCheck") (hasKey $given "restore") (hasKey $given "minServerId") }}
{{- if $hasDefaults }}
{{- /* In these, null removes a default. */}}
{{- range list "podSecurityContext" "containerSecurityContext" }}{{ $_ := set $v . (dict "enabled" true) }}{{ end }}
{{- $_ := set $v "jobResources" dict }}
{{- end }}
{{- include "okapi.overlay" (list $v $given) }}

{{- /* For each path that has been set, the other name that did it, with its value. */}}
{{- $setters := dict }}
{{- range $other, $path := .Files.Get "other-names.yaml" | fromYaml }}
{{- $from := $given }}
{{- range splitList "." $other | initial }}{{ $from = get $from . | default dict }}{{ end }}
{{- $value := index $from (splitList "." $other | last) }}
{{- $to := $v }}
{{- $usual := $defaults }}
{{- $written := $given }}
{{- range initial $path }}{{ $to = get $to . }}{{ $usual = get $usual . }}{{ $written = get $written . | default dict }}{{ end }}
{{- $default := index $usual (last $path) | toJson }}
{{- if not (has (toJson $value) (list "null" $default)) }}
{{- $own := index $written (last $path) | toJson }}
{{- $mayBeDefault := and (eq $own $default) (or $hasDefaults (has (first $path) (list "config" "image"))) }}
{{- if not (or $mayBeDefault (has $own (list "null" (toJson $value)))) }}
{{- fail (printf "%s=%s contradicts %s=%s: they are two names of one value; set only %[1]s, or add %[1]s=null" $other (toJson $value) (join "." $path) $own) }}
{{- end }}
{{- with get $setters (join "." $path) }}
{{- if ne .value (toJson $value) }}
{{- fail (printf "%s=%s contradicts %s=%s: they are two names of one value; set only %[1]s, or add %[1]s=null" $other (toJson $value) .name .value) }}
{{- end }}
{{- end }}
{{- $_ := set $setters (join "." $path) (dict "name" $other "value" (toJson $value)) }}
{{- $_ := set $to (last $path) $value }}
{{- end }}
{{- end }}

{{- $name := include "okapi.fullname" . }}
{{- $_ := set $v "name" $name }}
{{- $_ := set $v "namespace" .Release.Namespace }}
{{- /* Applications compose the hosts of Bitnami's chart. Installed members keep their Service. */}}
{{- $standsIn := and (not .Chart.IsRoot) (eq .Chart.Name "zookeeper") }}
{{- if $standsIn }}
{{- $ofPod := lookup "v1" "Pod" .Release.Namespace (print $name "-0") | dig "spec" "subdomain" "" }}
{{- $standsIn = lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "serviceName" $ofPod | ne (print $name "-members") }}
{{- end }}
{{- $_ := set $v "headless" ($v.service.headless.servicenameOverride | default (print $name (ternary "-headless" "-members" $standsIn))) }}
{{- $_ := set $v "staticBy" (include "okapi.staticBy" $v) }}
{{- /* All possible members, so that no pod depends on their number. */}}
{{- $hosts := list }}
{{- range empty $v.staticBy | ternary 9 $v.replicaCount | int | until }}{{ $hosts = append $hosts (printf "%s-%d.%s" $name . $v.headless) }}{{ end }}
{{- $_ := set $v "hosts" $hosts }}
{{- $inNamespace := print "." .Release.Namespace }}
{{- $_ := set $v "domains" (list "" $inNamespace (print $inNamespace ".svc") (print $inNamespace ".svc." $v.clusterDomain)) }}

{{- $app := $v.nameOverride | default .Chart.Name }}
{{- $_ := set $v "selector" (dict "app.kubernetes.io/name" $app "app.kubernetes.io/instance" .Release.Name) }}
{{- /* Services, the budget and the StatefulSet must not select the pods of jobs. */}}
{{- $_ := set $v "jobSelector" (merge (dict "app.kubernetes.io/name" (print (trunc 59 $app) "-job")) $v.selector) }}

{{- if $v.tls.certManager.enabled }}
{{- $files := omit $defaults.tls "plainPort" "certManager" }}
{{- range $key, $default := $files }}
{{- if and (get $v.tls $key) (ne (get $v.tls $key) $default) }}
{{- fail (printf "tls.%s has no effect: cert-manager writes the files; remove it, or tls.certManager.enabled" $key) }}
{{- end }}
{{- end }}
{{- include "okapi.overlay" (list $v.tls (dict "secret" (print $name "-tls") "keyStore" "tls-combined.pem" "trustStore" "ca.crt" "quorumTrustStore" "ca.crt" "crl" "")) }}
{{- $_ := set $v "peer" (dict "secret" (print $name "-peer-tls")) }}
{{- else }}
{{- range $key, $value := $v.tls.certManager }}
{{- if $value }}
{{- fail (printf "tls.certManager.%s has no effect: there would be no certificate; set tls.certManager.enabled=true" $key) }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set $v.backup "name" (include "okapi.shortName" (print $name "-backup")) }}
{{- if and $v.backup.url $v.backup.existingClaim }}
{{- fail "backup.existingClaim has no effect: the backups go to backup.url; remove one of them" }}
{{- end }}
{{- with $v.restore }}
{{- $_ := set . "source" (empty .claim | ternary .url (print .claim "/" .folder)) }}
{{- $_ := set . "selector" (merge (dict "okapi/task" "restore") $v.jobSelector) }}
{{- $_ := set . "request" (print .source " " .to | trim) }}
{{- if and .claim .url }}
{{- fail "restore.url contradicts restore.claim: a restore has one source; remove one of them" }}
{{- else if and .folder (not .claim) }}
{{- fail "restore.folder has no effect: the volume of the backups is unknown; set restore.claim, or remove restore.folder" }}
{{- else if and .to (not .source) }}
{{- fail "restore.to has no effect: the backup is unknown; set restore.url or restore.claim, or remove restore.to" }}
{{- else if and .clientsStopped (not .source) }}
{{- fail "restore.clientsStopped has no effect: the backup is unknown; set restore.url or restore.claim, or remove restore.clientsStopped" }}
{{- end }}
{{- end }}
{{- /* A trial restore with the values of another release must not continue its backup. */}}
{{- $_ := set $v.backup "isSuspended" (and $v.backup.enabled $v.restore.source (or $v.backup.url $v.backup.existingClaim) | empty | not) }}
{{- if and (or $v.backup.enabled $v.restore.source) (not $v.token.secret) }}
{{- /* Offline, a random token would change each time. The type of a Secret is fixed, hence two names. */}}
{{- $seesCluster := lookup "v1" "PersistentVolumeClaim" .Release.Namespace "" }}
{{- if and $seesCluster (not (lookup "v1" "Secret" .Release.Namespace (print $name "-http-token"))) }}
{{- $_ := merge $v.token (dict "secret" (print $name "-token") "isRandom" true) }}
{{- else }}
{{- /* With `items`, a pod waits until the cluster has written the token. */}}
{{- $_ := merge $v.token (dict "secret" (print $name "-http-token") "items" (list (dict "key" "token" "path" $v.token.key))) }}
{{- end }}
{{- end }}
{{- if $v.metrics.prometheusRule.enabled }}{{ $_ := set $v.metrics.serviceMonitor "enabled" true }}{{ end }}
{{- if $v.metrics.serviceMonitor.enabled }}{{ $_ := set $v.metrics "enabled" true }}{{ end }}
{{- $_ := set $v "hasPlainPort" (or (not $v.tls.secret) $v.tls.plainPort) }}
{{- /* Probes have no certificate. */}}
{{- $_ := set $v "hasMetricsPort" (or $v.metrics.enabled (not $v.hasPlainPort)) }}

{{- $adapts := dig "global" "compatibility" "openshift" "adaptSecurityContext" "auto" $v }}
{{- $isOpenShift := or (eq $adapts "force") (and (eq $adapts "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1")) }}
{{- range $key := list "podSecurityContext" "containerSecurityContext" }}
{{- $context := get $v $key }}
{{- if $isOpenShift }}{{ $context = omit $context "runAsUser" "runAsGroup" "fsGroup" }}{{ end }}
{{- $_ := set $v $key (ternary (omit $context "enabled") dict $context.enabled) }}
{{- end }}

{{- $registry := dig "global" "imageRegistry" "" $v | default $v.image.registry }}
{{- /* A repository such as registry.example.org/okapi names its registry itself. */}}
{{- with regexFind "^([^/]*[.:][^/]*|localhost)/" $v.image.repository }}
{{- $registry = $v.image.registry | default (trimSuffix "/" .) }}
{{- $_ := set $v.image "repository" (trimPrefix . $v.image.repository) }}
{{- end }}
{{- $version := empty $v.image.digest | ternary (print ":" ($v.image.tag | default .Chart.AppVersion)) (print "@" $v.image.digest) }}
{{- $_ := set $v.image "name" (print (list $registry $v.image.repository | compact | join "/") $version) }}

{{- range $key := list "resources" "jobResources" }}
{{- $resources := get $v $key | default dict }}
{{- $usual := get $defaults $key }}
{{- range $kind, $request := $resources.requests }}
{{- $limit := get ($resources.limits | default dict) $kind }}
{{- if and $limit (gt (include "okapi.amount" $request | float64) (include "okapi.amount" $limit | float64)) }}
{{- if eq (toString $limit) (get $usual.limits $kind) }}
{{- $_ := set $resources.limits $kind $request }}
{{- else if eq (toString $request) (get $usual.requests $kind) }}
{{- $_ := set $resources.requests $kind $limit }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- with $v.auth }}
{{- $isOff := hasKey . "enabled" | ternary (not .enabled) (empty (omit . "client" "quorum")) }}
{{- range pick . "client" "quorum" }}{{ $isOff = and $isOff (eq (toString .enabled) "false") }}{{ end }}
{{- if not $isOff }}
{{- fail "auth has no effect: nobody would have to log in; set jaas.secret in its place, see \"Migrating from another chart\" in docs/helm.md" }}
{{- end }}
{{- end }}
{{- if and (not $v.dataLogDir) (not (deepEqual $v.persistence.dataLogDir $defaults.persistence.dataLogDir)) }}
{{- fail "persistence.dataLogDir has no effect: the log has no volume of its own; set dataLogDir=/datalog, or remove it" }}
{{- end }}
{{- if not $v.enabled }}
{{- fail (printf "enabled=false has no effect: only a chart that depends on this one can omit it; write `condition: %s.enabled` into its Chart.yaml" .Chart.Name) }}
{{- end }}
{{- include "okapi.sortKeys" (list . $v) }}
{{- toJson $v }}
{{- end }}

{{- /* A quantity of Kubernetes, such as 1.5Gi or 250m, as a number. */}}
{{- define "okapi.amount" -}}
{{- $unit := regexFind "[A-Za-z]*$" (toString .) }}
{{- $factors := dict "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (toString . | trimSuffix $unit) (get $factors $unit | default 1) }}
{{- end }}

{{- /* Writes the second map over the first. Unlike mergeOverwrite, it skips null and nothing else. */}}
{{- define "okapi.overlay" -}}
{{- $to := first . }}
{{- range $key, $value := last . }}
{{- if kindIs "map" $value }}
{{- if not (kindIs "map" (get $to $key)) }}{{ $_ := set $to $key dict }}{{ end }}
{{- include "okapi.overlay" (list (get $to $key) $value) }}
{{- else if not (kindIs "invalid" $value) }}
{{- $_ := set $to $key $value }}
{{- end }}
{{- end }}
{{- end }}
