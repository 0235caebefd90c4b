{{- $v := include "okapi.values" . | fromJson }}
{{- $own := $v.tls.certManager }}
{{- if $own.enabled }}
{{- /* The members have an authority of their own: the certificate of a client must not make a member. */}}
{{- range $name, $side := dict $v.name $own (print $v.name "-peer") dict }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
spec:
  secretName: {{ $name }}-tls
  commonName: {{ $v.name }}
  # The wildcards also cover members that are added later.
  dnsNames:
    {{- range $v.domains }}
    - {{ $v.name }}{{ . }}
    - {{ $v.headless }}{{ . }}
    - "*.{{ $v.headless }}{{ . }}"
    {{- end }}
    {{- range $side.dnsNames }}
    - {{ quote . }}
    {{- end }}
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always }
  # Key and certificate in one file, which changes at once.
  additionalOutputFormats: [{ type: CombinedPEM }]
  issuerRef: {{ $side.issuerRef | default (dict "name" $name) | toJson }}
{{- if not $side.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "okapi.metadata" (dict "v" $v "name" $name) }}
spec:
  ca: { secretName: {{ $name }}-ca }
---
apiVersion: cert-manager.io/v1
kind: Certificate
{{ include "okapi.metadata" (dict "v" $v "name" (print $name "-ca")) }}
spec:
  isCA: true
  secretName: {{ $name }}-ca
  commonName: {{ $name }} CA
  duration: 87600h
  # With another key, nobody would trust the certificates of the previous one.
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Never }
  issuerRef: { name: {{ $v.name }}-root }
{{- end }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Issuer
{{ include "okapi.metadata" (dict "v" $v "name" (print $v.name "-root")) }}
spec:
  selfSigned: {}
{{- end }}
