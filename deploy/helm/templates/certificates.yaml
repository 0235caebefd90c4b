{{- $v := include "okapi.values" . | fromJson }}
{{- with $v.tls.certManager }}
{{- if .enabled }}
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "okapi.metadata" (dict "v" $v) }}
spec:
  secretName: {{ $v.tls.secret }}
  commonName: {{ $v.name }}
  # The wildcards also cover members that are added later.
  dnsNames:
    {{- range $v.domains }}
    - {{ $v.name }}{{ . }}
    - {{ $v.headless }}{{ . }}
    - "*.{{ $v.headless }}{{ . }}"
    {{- end }}
    {{- range .dnsNames }}
    - {{ quote . }}
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  # Key and certificate in one file, which changes at once.
  additionalOutputFormats: [{ type: CombinedPEM }]
  issuerRef: {{ .issuerRef | default (dict "name" $v.name) | toJson }}
{{- if not .issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "okapi.metadata" (dict "v" $v) }}
spec:
  ca: { secretName: {{ $v.name }}-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-ca")) }}
spec:
  isCA: true
  secretName: {{ $v.name }}-ca
  commonName: {{ $v.name }} authority
  duration: 87600h
  # With another key, the members would not trust the certificates of the previous one.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $v.name }}-ca }
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-ca")) }}
spec:
  selfSigned: {}
{{- end }}
{{- end }}
{{- end }}
