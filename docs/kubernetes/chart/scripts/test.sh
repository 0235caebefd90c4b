# Writes, reads and deletes a znode.
set -euo pipefail
export OKAPI_CLIENT_CONFIGURATION=/conf/client.cfg
printf '%s\n' "$CLIENT_CONFIG" > "$OKAPI_CLIENT_CONFIGURATION"
if [ -n "$JAAS_FILE" ] && grep -qE '(^|;)\s*Client\b' "$JAAS_FILE"; then
  echo "java.security.auth.login.config=$JAAS_FILE" >> "$OKAPI_CLIENT_CONFIGURATION"
fi
# One session reads its own write, and its ephemeral znode ends with it.
value=$RANDOM$RANDOM
path=/okapi-test-$value
if ! printf '%s\n' "create -e $path $value" "get $path" quit | okapi shell | grep -x "$value" > /dev/null; then
  # Unlike the shell, this says why it has no session.
  okapi stat / > /dev/null || true
  echo "cannot write and read $path; if that needs a user, add a section Client to the JAAS file" >&2
  exit 1
fi
echo "wrote and read $path"
