#!/bin/bash
# Makes the key stores, trust stores and certificates of this folder with openssl 3 and keytool 17.
# Usage: make-files.sh FOLDER
set -euo pipefail
cd "$1"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
password=okapi-test

# A root, an intermediate authority, and a server and a client certified by the latter.
cat > "$work/ca.conf" <<CONF
[ca]
default_ca = tests
[tests]
database = $work/index
new_certs_dir = $work
rand_serial = yes
default_md = sha256
policy = any
[any]
organizationName = optional
commonName = supplied
CONF
touch "$work/index"
certify() { # name, subject, issuer, extension; the key exists
  openssl req -new -key "$work/$1.key" -subj "$2" -out "$work/$1.csr"
  local signer=(-cert "$work/$3.crt" -keyfile "$work/$3.key")
  [ "$1" != "$3" ] || signer=(-selfsign -keyfile "$work/$1.key")
  openssl ca -batch -notext -config "$work/ca.conf" "${signer[@]}" -in "$work/$1.csr" \
    -startdate 20200101000000Z -enddate 21200101000000Z -extfile <(echo "$4") \
    -out "$work/$1.crt" 2>>"$work/log"
}
for name in root issuer; do
  openssl ecparam -name prime256v1 -genkey -noout -out "$work/$name.key"
done
openssl genrsa -out "$work/server.key" 2048
openssl ecparam -name prime256v1 -genkey -out "$work/client.key" # with EC PARAMETERS
certify root '/O=Okapi tests/CN=Root' root basicConstraints=critical,CA:TRUE
certify issuer '/O=Okapi tests/CN=Issuer' root basicConstraints=critical,CA:TRUE
certify server '/O=Okapi tests/CN=localhost' issuer subjectAltName=DNS:localhost,IP:127.0.0.1
certify client '/O=Okapi tests/CN=client' issuer subjectAltName=DNS:localhost,IP:127.0.0.1

# PEM: certificates, and private keys in each form.
cat "$work/server.crt" "$work/issuer.crt" "$work/root.crt" > server-chain.pem
cat "$work/client.crt" "$work/issuer.crt" "$work/root.crt" > client-chain.pem
openssl pkcs8 -topk8 -nocrypt -in "$work/server.key" -out server-pkcs8.pem
openssl rsa -traditional -in "$work/server.key" -out server-pkcs1.pem 2>>"$work/log"
openssl pkcs8 -topk8 -nocrypt -in "$work/client.key" -out client-pkcs8.pem
cp "$work/client.key" client-ec-parameters.pem
openssl pkcs8 -topk8 -passout pass:$password -in "$work/client.key" -out client-pbes2.pem
openssl pkcs8 -topk8 -v1 PBE-MD5-DES -provider legacy -provider default -passout pass:$password \
  -in "$work/client.key" -out client-pbes1.pem
openssl ec -aes128 -passout pass:$password -in "$work/client.key" -out client-dek.pem \
  2>>"$work/log"

# PKCS12 by openssl.
export12() { # file, password, further options
  openssl pkcs12 -export -inkey "$work/client.key" -in "$work/client.crt" \
    -certfile <(cat "$work/root.crt" "$work/issuer.crt") -name client -out "$1" \
    -passout "pass:$2" "${@:3}"
}
export12 openssl3.p12 $password
export12 openssl-legacy.p12 $password -legacy
export12 openssl-rc2-128.p12 $password -legacy -certpbe PBE-SHA1-RC2-128 -keypbe PBE-SHA1-2DES
export12 openssl-empty-password.p12 '' -legacy
export12 openssl-plain.p12 $password -certpbe NONE -keypbe NONE -nomac
export12 openssl-umlaut.p12 'Schlüssel'
openssl pkcs12 -export -nokeys -in "$work/root.crt" -out openssl-trust.p12 -passout pass:$password

# Java's key stores and trust stores.
copy() { # file, type, further options
  keytool -importkeystore -noprompt -srckeystore openssl3.p12 -srcstorepass $password \
    -destkeystore "$1" -deststoretype "$2" -deststorepass $password "${@:3}" 2>>"$work/log"
}
trust() { # file, type, further options
  local name
  for name in root issuer; do
    keytool -importcert -noprompt -alias $name -file "$work/$name.crt" -keystore "$1" \
      -storetype "$2" -storepass $password "${@:3}" 2>>"$work/log"
  done
}
copy java17.p12 PKCS12
copy java8.p12 PKCS12 -J-Dkeystore.pkcs12.legacy
copy java.jks JKS
copy java.jceks JCEKS
trust java17-trust.p12 PKCS12
trust java8-trust.p12 PKCS12 -J-Dkeystore.pkcs12.legacy
trust java-trust.jks JKS

# Several entries: a trusted certificate, then the client, then another key.
for type in jks p12; do
  kind=$([ $type = jks ] && echo JKS || echo PKCS12)
  keytool -importcert -noprompt -alias a-root -file "$work/root.crt" -keystore several.$type \
    -storetype $kind -storepass $password 2>>"$work/log"
  copy several.$type $kind
  keytool -genkeypair -alias other -keyalg EC -groupname secp256r1 -dname CN=Other \
    -startdate '2020/01/01 00:00:00' -validity 36500 -keystore several.$type -storetype $kind -storepass $password \
    -keypass $password 2>>"$work/log"
done
# The private key has a password of its own.
cp java.jks other-key-password.jks
keytool -keypasswd -alias client -keystore other-key-password.jks -storepass $password \
  -new another-password 2>>"$work/log"
